package io.elastickv.embedded.it.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

    private static LocalCluster startCluster() {
        return LocalCluster.builder()
                .nodes(2)
                .shards(1)
                .drivesPlacement()
                .durability(Durability.MEMORY)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.replicationFactor(1))
                .startAndAwaitReady();
    }

    /** Overwrites a few keys many times, and returns the number of the node that holds them. */
    private static int writeLongLog(LocalCluster cluster) {
        cluster.node(0).admin().setAutomation(Automation.OFF, PATIENCE);
        int holder = cluster.awaitLeaderOf(0);
        // Concurrent writes may share a log entry, so these writes are sequential.
        for (int i = 0; i < LONG_LOG; i++) {
            cluster.store(holder).put(key(i % KEYS), Bytes.utf8("value" + i));
        }
        return holder;
    }

    private static void moveAndCheckData(ElastickvNode source, ElastickvNode target) {
        source.admin().moveReplica(0, source.name(), target.name(), PATIENCE);
        await().atMost(PATIENCE)
                .untilAsserted(() ->
                        assertThat(target.cluster().shardOfSlot(0).replicas()).containsExactly(target.name()));
        for (int i = LONG_LOG - KEYS; i < LONG_LOG; i++) {
            assertThat(target.store().get(key(i % KEYS)).map(VersionedValue::value))
                    .contains(Bytes.utf8("value" + i));
        }
    }

    @Test
    @BuiltInEngineOnly("moves a replica")
    void aReplicaThatMovesAfterManyOverwritesInstallsASnapshot() {
        try (LocalCluster cluster = startCluster()) {
            int holder = writeLongLog(cluster);
            ElastickvNode target = cluster.node(1 - holder);

            moveAndCheckData(cluster.node(holder), target);

            await().atMost(PATIENCE).until(() -> target.metrics().snapshotsInstalled() > 0);
        }
    }

    @Test
    @BuiltInEngineOnly("moves a replica")
    void aReplicaMovesAwayFromANodeThatCannotWriteACheckpoint() throws IOException {
        try (LocalCluster cluster = startCluster()) {
            int holder = cluster.awaitLeaderOf(0);
            // A file in place of the directory makes every checkpoint fail.
            Path checkpoints = cluster.directoryOf(holder).resolve("checkpoints/0");
            Path former = cluster.directoryOf(holder).resolve("former-checkpoints");
            Files.createDirectories(checkpoints);
            Files.move(checkpoints, former);
            Files.createFile(checkpoints);
            assumeTrue(former.toFile().list().length == 0, "the start was so slow that a checkpoint already exists");
            writeLongLog(cluster);

            moveAndCheckData(cluster.node(holder), cluster.node(1 - holder));

            await().atMost(PATIENCE).until(() -> cluster.node(holder).metrics().checkpointsFailed() > 0);
        }
    }
}
