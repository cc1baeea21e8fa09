package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Three nodes, which share the memory limit of this JVM, are nearly full when one of them needs snapshots. */
@Timeout(180)
@Tag("ci")
final class SnapshotMemoryIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int KEYS = 64;
    private static final int VALUE_BYTES = 128 << 10;

    /** Room for three copies of the data, and for a quarter of a fourth copy. */
    private static final long ROOM_BYTES = 13L * KEYS * VALUE_BYTES / 4;

    @Test
    void aFollowerCatchesUpWithinTheMemoryLimit() {
        catchUp(1);
    }

    @Test
    @BuiltInEngineOnly("needs several shards")
    void severalShardsCatchUpAtOnceWithinTheMemoryLimit() {
        catchUp(3);
    }

    private static void catchUp(int shards) {
        long limitBytes = StoredBytes.HEAP.total() + ROOM_BYTES;
        try (LocalCluster cluster = LocalCluster.builder()
                .shards(shards)
                .storage(StorageEngine.HEAP)
                .requestTimeout(PATIENCE)
                // Data may use 70 % of the memory beyond the first 64 MiB.
                .customize((i, builder) ->
                        builder.memoryLimit((64 << 20) + limitBytes / 7 * 10).checkpoints(16 << 10, 512 << 10))
                .startAndAwaitReady()) {
            int away = (cluster.awaitLeaderOf(0) + 1) % 3;
            ElastickvNode writer = cluster.node((away + 1) % 3);
            write(writer, 0);
            await().atMost(PATIENCE).until(() -> hasAll(cluster.node(away), 0));
            long[] held = IntStream.range(0, shards)
                    .mapToLong(shard -> NodeInspection.shards(cluster.node(away))
                            .get(shard)
                            .group()
                            .status()
                            .lastIndex())
                    .toArray();
            cluster.stop(away);
            int last = 1;
            // The follower needs snapshots only after both other logs have been compacted well beyond its own.
            await().atMost(PATIENCE).until(() -> {
                write(writer, last);
                return cluster.running().stream()
                        .allMatch(node -> IntStream.range(0, shards)
                                .allMatch(shard -> NodeInspection.firstIndex(node, shard) > held[shard] + KEYS));
            });

            AtomicBoolean done = new AtomicBoolean();
            CompletableFuture<Long> peakBytes = watchStoredBytes(done);
            try {
                ElastickvNode restarted = cluster.restart(away);
                await().atMost(PATIENCE).until(() -> restarted.metrics().snapshotsInstalled() >= shards);
                await().atMost(PATIENCE).until(() -> hasAll(restarted, last));
            } finally {
                done.set(true);
            }

            assertThat(peakBytes.join()).isLessThanOrEqualTo(limitBytes);
        }
    }

    private static CompletableFuture<Long> watchStoredBytes(AtomicBoolean done) {
        return CompletableFuture.supplyAsync(
                () -> {
                    long peak = 0;
                    while (!done.get()) {
                        peak = Math.max(peak, StoredBytes.HEAP.total());
                        LockSupport.parkNanos(200_000);
                    }
                    return peak;
                },
                task -> new Thread(task, "stored-bytes").start());
    }

    private static void write(ElastickvNode node, int round) {
        for (int key = 0; key < KEYS; key++) {
            node.store().put(Bytes.utf8("key-" + key), value(round));
        }
    }

    private static boolean hasAll(ElastickvNode node, int round) {
        for (int key = 0; key < KEYS; key++) {
            if (node.store()
                    .get(Bytes.utf8("key-" + key), ReadConsistency.local())
                    .filter(found -> found.value().equals(value(round)))
                    .isEmpty()) {
                return false;
            }
        }
        return true;
    }

    private static Bytes value(int round) {
        byte[] bytes = new byte[VALUE_BYTES];
        Arrays.fill(bytes, (byte) round);
        return Bytes.copyOf(bytes);
    }
}
