package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.PortForward;
import io.elastickv.embedded.PutLoad;
import io.elastickv.embedded.SteadyLoad;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class TlsIT {
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private Path filesOf(int member) {
        return directory.resolve("tls" + member);
    }

    private static Elastickv client(LocalCluster cluster) {
        return Elastickv.builder().name("client").storageless().seeds(cluster.seeds());
    }

    @Test
    void certificatesAndTheirAuthorityAreRotatedUnderLoad() throws Exception {
        TestAuthority before = new TestAuthority("before");
        TestAuthority after = new TestAuthority("after");
        for (int i = 0; i < 4; i++) {
            certify(i, before);
        }
        try (LocalCluster cluster = LocalCluster.builder()
                        .customize((i, node) -> node.tls(TestAuthority.tls(filesOf(i))))
                        .startAndAwaitReady();
                SteadyLoad load = new SteadyLoad(cluster.node(0))) {
            load.awaitProgress();
            for (int i = 0; i < 3; i++) {
                certify(i, after);
                load.awaitProgress();
            }
            // The restarted node trusts only the new certificate authority. A connection therefore works only if the
            // other nodes have reloaded both certificates and trust stores.
            cluster.stop(1);
            ElastickvNode back = cluster.restart(1);
            back.awaitReady(PATIENCE);
            await().atMost(PATIENCE)
                    .until(() -> back.cluster().nodes().stream().allMatch(node -> node.state() == NodeInfo.State.UP));

            assertRefused(client(cluster).tls(TestAuthority.tls(filesOf(3))), "certificate is not trusted");
            assertRefused(client(cluster), "speaks plain text");
            after.issue(filesOf(3), "late", "127.0.0.1", DAY.negated());
            TestAuthority.trust(filesOf(3), after);
            assertRefused(client(cluster).tls(TestAuthority.tls(filesOf(3))), "expired at");
            load.stopAndCheck("a rotation of certificates");
        }
    }

    private void certify(int member, TestAuthority authority) throws Exception {
        authority.issue(filesOf(member), "n" + member, "127.0.0.1", DAY);
        TestAuthority.trust(filesOf(member), authority);
    }

    private static void assertRefused(Elastickv stranger, String why) {
        try (ElastickvNode node = stranger.start()) {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> node.awaitReady(Duration.ofMillis(50)))
                            .hasMessageContaining(why));
            assertThat(node.cluster().clusterId()).isEmpty();
        }
    }

    @Test
    void valuesOfAllSizesPassAndNoneCanBeReadOnTheNetwork() throws IOException {
        String secret = "0123456789abcdef";
        int hidden = FreePorts.choose();
        try (PortForward tap = new PortForward(hidden);
                ElastickvNode member = Elastickv.builder()
                        .name("n")
                        .address("127.0.0.1", tap.port())
                        .bindAddress("127.0.0.1", hidden)
                        .dataDirectory(directory)
                        .storage(StorageEngine.HEAP)
                        .sharedSecret(secret)
                        .start();
                // Of two nodes, the node with the lower address opens the event-loop connection.
                ElastickvNode client = Elastickv.builder()
                        .name("client")
                        .storageless()
                        .requestTimeout(PATIENCE)
                        .port(FreePorts.choose())
                        .seeds("127.0.0.1:" + tap.port())
                        .sharedSecret(secret)
                        .start()) {
            client.awaitReady(PATIENCE);
            for (int repeats : new int[] {1, 100_000, 1_000, 2_500}) {
                Bytes value = Bytes.utf8("confidential".repeat(repeats));
                List<Bytes> keys = IntStream.range(0, repeats > 10_000 ? 2 : 100)
                        .mapToObj(PutLoad::entry)
                        .toList();
                keys.stream()
                        .map(key -> client.asyncStore().put(key, value))
                        .toList()
                        .forEach(CompletableFuture::join);
                assertThat(keys.stream().map(client.asyncStore()::get).toList())
                        .allMatch(read -> read.join().orElseThrow().value().equals(value));
            }
            assertThat(member.store().size()).isEqualTo(100);
            assertThat(tap.seen().length()).isGreaterThan(10_000_000);
            assertThat(tap.seen().contains("confidential")).isFalse();
        }
    }
}
