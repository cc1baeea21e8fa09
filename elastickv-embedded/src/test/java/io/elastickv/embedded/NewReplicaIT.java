package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.VersionedValue;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how a new replica obtains the data of a shard whose log is much longer than its state. */
@Timeout(240)
final class NewReplicaIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int KEYS = 8;

    /** More entries than a new replica replays. */
    private static final int LONG_LOG = 8_500;

    private static Bytes key(int number) {
        return Bytes.utf8("key" + number);
    }

    @Test
    @BuiltInEngineOnly("moves a replica")
    void aReplicaThatMovesAfterManyOverwritesInstallsASnapshot() {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(2)
                .shards(1)
                .drivesPlacement()
                .durability(Durability.MEMORY)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.replicationFactor(1))
                .startAndAwaitReady()) {
            cluster.node(0).admin().setAutomation(Automation.OFF, PATIENCE);
            int holder = cluster.awaitLeaderOf(0);
            ElastickvNode source = cluster.node(holder);
            ElastickvNode target = cluster.node(1 - holder);
            // Concurrent writes may share a log entry, so these writes are sequential.
            for (int i = 0; i < LONG_LOG; i++) {
                source.store().put(key(i % KEYS), Bytes.utf8("value" + i));
            }
            assertThat(target.metrics().snapshotsInstalled()).isZero();

            source.admin().moveReplica(0, source.name(), target.name(), PATIENCE);

            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(target.cluster().shardOfSlot(0).replicas()).containsExactly(target.name());
                assertThat(target.metrics().snapshotsInstalled()).isPositive();
            });
            for (int i = LONG_LOG - KEYS; i < LONG_LOG; i++) {
                assertThat(target.store().get(key(i % KEYS)).map(VersionedValue::value))
                        .contains(Bytes.utf8("value" + i));
            }
        }
    }
}
