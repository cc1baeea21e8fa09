package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests common configurations: lists given as one string, different names for the same host, and settings that are
 * changed later.
 */
@Timeout(60)
final class ConfigurationIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Bytes KEY = Bytes.utf8("k");
    private static final Bytes VALUE = Bytes.utf8("v");

    @TempDir
    private Path directory;

    private Elastickv node(String name, int port) {
        return Elastickv.builder()
                .name(name)
                .address("127.0.0.1", port)
                .storage(StorageEngine.HEAP)
                .shards(2)
                .requestTimeout(PATIENCE)
                .dataDirectory(directory.resolve(name));
    }

    @Test
    void aListInOneTextAndOtherNamesOfTheHostWork() {
        List<Integer> ports = FreePorts.choose(2);
        String seeds = "localhost:" + ports.get(0) + ", localhost:" + ports.get(1) + ",";
        try (ElastickvNode one = node("n1", ports.get(0)).seeds(seeds).start();
                ElastickvNode two = node("n2", ports.get(1))
                        .address("LOCALHOST", ports.get(1))
                        .seeds(seeds)
                        .start();
                ElastickvNode client = Elastickv.builder()
                        .name("client")
                        .storageless()
                        .requestTimeout(PATIENCE)
                        .join(seeds)
                        .start()) {
            one.awaitReady(PATIENCE);
            two.awaitReady(PATIENCE);
            client.awaitReady(PATIENCE);
            client.store().put(KEY, VALUE);
            assertThat(two.store().get(KEY)).isPresent();
        }
    }

    @Test
    void aNodeThatWasAloneIsToldHowOthersComeToItsData() {
        List<Integer> ports = FreePorts.choose(2);
        String address = "127.0.0.1:" + ports.get(0);
        try (ElastickvNode alone = node("n1", ports.get(0)).start()) {
            alone.store().put(KEY, VALUE);
        }
        assertThatIllegalStateException()
                .isThrownBy(() -> node("n1", ports.get(0))
                        .seeds(address, "127.0.0.1:" + ports.get(1))
                        .start())
                .withMessageContaining(
                        "start this node without seeds and without join, and the others with join(" + address + ")");

        try (ElastickvNode alone = node("n1", ports.get(0)).start();
                ElastickvNode other = node("n2", ports.get(1)).join(address).start()) {
            other.awaitReady(PATIENCE);
            assertThat(other.store().get(KEY)).isPresent();
            assertThat(alone.cluster().nodes()).hasSize(2);
        }
    }

    @Test
    void whoWaitsForOthersNamesThem() {
        List<Integer> ports = FreePorts.choose(2);
        String missing = "127.0.0.1:" + ports.get(1);
        try (ElastickvNode one = node("n1", ports.get(0))
                .seeds("127.0.0.1:" + ports.get(0), missing)
                .requestTimeout(Duration.ofMillis(100))
                .start()) {
            assertThatThrownBy(() -> one.store().get(KEY))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining(missing);
            assertThatThrownBy(() -> one.awaitReady(Duration.ofMillis(100))).hasMessageContaining(missing);
        }
    }
}
