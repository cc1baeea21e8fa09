package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LocalCluster;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests {@link Elastickv#leaseReads()} on real nodes. */
class LeaseReadsIT {

    private static final Bytes KEY = Bytes.utf8("key");

    private static LocalCluster.Builder oneShard() {
        return LocalCluster.builder().shards(1).electionTimeout(Duration.ofSeconds(1));
    }

    private static boolean reads(LocalCluster cluster, int node) {
        try {
            return cluster.store(node)
                    .withTimeout(Duration.ofMillis(50))
                    .get(KEY)
                    .isPresent();
        } catch (UnavailableException e) {
            return false;
        }
    }

    @Test
    void aLeaderThatIsCutOffAnswersForAMomentAndNoLonger() {
        try (LocalCluster cluster =
                oneShard().customize((node, builder) -> builder.leaseReads()).startAndAwaitReady()) {
            cluster.store(0).put(KEY, Bytes.utf8("value"));
            boolean alone = false;
            // Retry, because if the test thread stalls, the leader lease expires before the test can observe the lease.
            for (int attempt = 0; attempt < 10 && !alone; attempt++) {
                cluster.heal();
                int leader = cluster.awaitLeaderOf(KEY);
                await().until(() -> reads(cluster, leader));
                cluster.isolate(leader);
                alone = reads(cluster, leader);
                await().until(() -> !reads(cluster, leader));
            }
            assertThat(alone).isTrue();
        }
    }

    @Test
    void withoutTheSettingItAnswersNothing() {
        try (LocalCluster cluster = oneShard().startAndAwaitReady()) {
            cluster.store(0).put(KEY, Bytes.utf8("value"));
            int leader = cluster.awaitLeaderOf(KEY);
            cluster.isolate(leader);
            assertThat(reads(cluster, leader)).isFalse();
        }
    }

    @Test
    void theSettingCanBeTakenBack() {
        boolean[] leases = {true};
        try (LocalCluster cluster = oneShard()
                .nodes(1)
                .customize((node, builder) -> {
                    if (leases[0]) {
                        builder.leaseReads();
                    }
                })
                .startAndAwaitReady()) {
            cluster.store(0).put(KEY, Bytes.utf8("value"));
            assertThat(cluster.directoryOf(0).resolve("leases")).exists();
            cluster.stop(0);
            leases[0] = false;
            long startNanos = System.nanoTime();
            cluster.restart(0);
            assertThat(System.nanoTime() - startNanos).isGreaterThan(300_000_000L);
            assertThat(Files.exists(cluster.directoryOf(0).resolve("leases"))).isFalse();
            assertThat(cluster.store(0).get(KEY)).isPresent();
        }
    }
}
