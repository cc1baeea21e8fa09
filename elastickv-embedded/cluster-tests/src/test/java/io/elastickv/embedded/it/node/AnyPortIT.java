package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.TestEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests data nodes that are started with port 0. */
final class AnyPortIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes VALUE = Bytes.utf8("value");

    @TempDir
    Path directory;

    private Elastickv node(String name) {
        Elastickv builder = Elastickv.builder()
                .name(name)
                .port(0)
                .shards(1)
                .storage(StorageEngine.HEAP)
                .requestTimeout(PATIENCE)
                .dataDirectory(directory.resolve(name));
        TestEngine.underTest().select(builder, List.of("a"));
        return builder;
    }

    @Test
    void nodesRestartAtNewPortsWithTheirData() {
        try (ElastickvNode a = node("a").start()) {
            assertThat(a.cluster().localAddress()).matches("127.0.0.1:[1-9][0-9]*");
            a.store().put(KEY, VALUE);
        }
        try (ElastickvNode a = node("a").bindAddress("127.0.0.1", 0).start()) {
            assertThat(a.store().get(KEY).orElseThrow().value()).isEqualTo(VALUE);
            for (int start = 0; start < 2; start++) {
                try (ElastickvNode b =
                        node("b").join(a.cluster().localAddress()).start()) {
                    assertThat(b.store().get(KEY).orElseThrow().value()).isEqualTo(VALUE);
                    await().atMost(PATIENCE)
                            .untilAsserted(() -> assertThat(a.cluster().nodes())
                                    .extracting(NodeInfo::address)
                                    .containsExactly(
                                            a.cluster().localAddress(),
                                            b.cluster().localAddress()));
                }
            }
        }
    }

    @Test
    void aFixedPortCannotBeCombinedWithAnArbitraryListeningPort() {
        assertThatIllegalArgumentException()
                .isThrownBy(node("a").port(7801).bindAddress("127.0.0.1", 0)::start)
                .withMessageContaining("set both ports to 0");
    }
}
