package io.elastickv.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.TestSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Cuts the power of all three nodes under load, and checks that every replica recovers every acknowledged write. The
 * properties {@code powercut.rounds} and {@code powercut.seed} select longer or different runs.
 */
@Tag("ci")
@Timeout(3_600)
final class PowerCutIT {
    private static final int ROUNDS = Integer.getInteger("powercut.rounds", 3);
    private static final long SEED = Long.getLong("powercut.seed", 1);
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int NODES = 3;
    private static final int WRITERS = 4;
    private static final int KEYS = 2_000;

    /** This timeout is short because a call on a crashed node may wait for all of it. */
    private static final Duration ADMIN_TIMEOUT = Duration.ofSeconds(3);

    private final SplittableRandom random = new SplittableRandom(SEED);
    private final AtomicLong writes = new AtomicLong();
    private final List<CompletableFuture<?>> tasks = new ArrayList<>();

    /** The number of acknowledged writes of each key. A key has only one writer. */
    private final int[] acknowledged = new int[KEYS];

    /** Whether a further write of each key was in flight at the power cut. */
    private final boolean[] inFlight = new boolean[KEYS];

    @TempDir
    private Path directory;

    @Test
    void acknowledgedWritesSurvivePowerCutsDuringCheckpointsSplitsAndSnapshots() throws IOException {
        try (LoopDisks disks = new LoopDisks(directory)) {
            for (int node = 0; node < NODES; node++) {
                disks.add(LocalCluster.nameOf(node));
            }
            try (LocalCluster cluster = start()) {
                for (int round = 0; round < ROUNDS; round++) {
                    startWriters(cluster.store(0), disks);
                    switch (round % 3) {
                        case 0 -> awaitCheckpoints(cluster, 4);
                        case 1 -> beginSnapshot(cluster);
                        default -> beginSplitOrMerge(cluster);
                    }
                    awaitWrites(random.nextInt(1 << random.nextInt(8)));
                    disks.cutPower();
                    System.out.println("seed " + SEED + ", round " + round + ": cut after " + writes + " writes");
                    stopAll(cluster);
                    disks.restorePower();
                    restartWithoutDamage(cluster);
                    assertWritesSurvived(cluster);
                }
            }
        }
    }

    private LocalCluster start() {
        return LocalCluster.builder()
                .shards(1)
                .drivesPlacement() // The placement driver carries out splits and merges.
                .storage(StorageEngine.DISK)
                .directory(directory)
                .customize((node, builder) ->
                        TestSettings.segmentBytes(builder.checkpoints(128 << 10, 1 << 20), 128 << 10))
                .startAndAwaitReady();
    }

    private static Bytes key(int number) {
        return Bytes.utf8("key-" + number);
    }

    /** Returns the value of a key after a number of writes. Every third write is a deletion. */
    private static Optional<Bytes> value(int number, int writeCount) {
        byte[] bytes = new byte[2_000];
        new SplittableRandom((long) writeCount * KEYS + number).nextBytes(bytes);
        return writeCount % 3 == 0 ? Optional.empty() : Optional.of(Bytes.copyOf(bytes));
    }

    private void inBackground(Runnable task) {
        tasks.add(CompletableFuture.runAsync(task, work -> new Thread(work, "power-cut-task").start()));
    }

    private void joinTasks() {
        CompletableFuture.allOf(tasks.toArray(CompletableFuture<?>[]::new)).join();
        tasks.clear();
    }

    private void startWriters(KeyValueStore store, LoopDisks disks) {
        IntStream.range(0, WRITERS).forEach(writer -> {
            SplittableRandom keys = random.split();
            inBackground(() -> {
                while (disks.hasPower()) {
                    write(store, keys.nextInt(KEYS / WRITERS) * WRITERS + writer, disks);
                }
            });
        });
    }

    private void write(KeyValueStore store, int number, LoopDisks disks) {
        inFlight[number] = true;
        try {
            value(number, acknowledged[number] + 1)
                    .ifPresentOrElse(value -> store.put(key(number), value), () -> store.delete(key(number)));
        } catch (RuntimeException e) {
            if (disks.hasPower()) {
                throw e;
            }
        }
        if (disks.hasPower()) {
            acknowledged[number]++;
            inFlight[number] = false;
            writes.incrementAndGet();
        }
    }

    private static void awaitPromptly(String event, Callable<Boolean> condition) {
        await(event).atMost(PATIENCE).pollInterval(Duration.ofMillis(1)).until(condition);
    }

    private void awaitWrites(int count) {
        long target = writes.get() + count;
        awaitPromptly("writes", () -> writes.get() >= target);
    }

    private static void awaitCheckpoints(LocalCluster cluster, int count) {
        long target = cluster.node(0).metrics().checkpointsWritten() + count;
        awaitPromptly("checkpoints", () -> cluster.node(0).metrics().checkpointsWritten() >= target);
    }

    /** Lets a node fall behind the log, and returns when that node has begun to fetch a snapshot. */
    private void beginSnapshot(LocalCluster cluster) {
        awaitPromptly("the conversion of earlier snapshots", () -> !hasSnapshotFiles(cluster));
        cluster.stop(2);
        awaitWrites(2_000);
        awaitCheckpoints(cluster, 4);
        long sent = snapshotBytesSent(cluster);
        cluster.restart(2);
        boolean untilInstalled = random.nextBoolean();
        awaitPromptly(
                "a snapshot",
                () -> cluster.node(2).metrics().snapshotsInstalled() > 0
                        || (!untilInstalled && snapshotBytesSent(cluster) > sent));
    }

    private static long snapshotBytesSent(LocalCluster cluster) {
        return cluster.node(0).metrics().snapshotBytesServed()
                + cluster.node(1).metrics().snapshotBytesServed();
    }

    private static boolean hasSnapshotFiles(LocalCluster cluster) {
        String[] names = cluster.directoryOf(2)
                .resolve("checkpoints/0")
                .toFile()
                .list((parent, name) -> name.endsWith(".bucket"));
        return names != null && names.length > 0;
    }

    /** Splits a single shard or merges two shards, and returns as soon as slots have changed their shard. */
    private void beginSplitOrMerge(LocalCluster cluster) {
        awaitWrites(100);
        if (!cluster.isElastic()) {
            return;
        }
        ElastickvNode node = cluster.node(0);
        List<ShardInfo> shards = node.cluster().shards();
        long epoch = shards.get(0).epoch();
        int slot = random.nextInt(4_000, 12_000);
        CompletableFuture<?>[] request = {CompletableFuture.completedFuture(true)};
        awaitPromptly("a split or a merge", () -> {
            boolean changed = node.cluster().shards().get(0).epoch() != epoch;
            if (!changed && request[0].isDone()) {
                // After a restart, the catalog may lack a leader or may still be finishing the previous operation.
                request[0] = CompletableFuture.runAsync(() -> splitOrMerge(node.admin(), shards.size(), slot));
            }
            return changed;
        });
    }

    private static void splitOrMerge(ClusterAdmin admin, int shards, int slot) {
        if (shards == 1) {
            admin.splitShard(0, slot, ADMIN_TIMEOUT);
        } else {
            admin.mergeShards(0, ADMIN_TIMEOUT);
        }
    }

    private void stopAll(LocalCluster cluster) {
        IntStream.range(0, NODES).forEach(cluster::crash);
        IntStream.range(0, NODES).forEach(cluster::awaitCrash);
        joinTasks();
    }

    /** Checks the log, because an older checkpoint or another replica would hide a checkpoint that was not synced. */
    private void restartWithoutDamage(LocalCluster cluster) {
        Logger logger = (Logger) LoggerFactory.getLogger("io.elastickv");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            IntStream.range(0, NODES).forEach(node -> inBackground(() -> cluster.restart(node)));
            joinTasks();
        } finally {
            logger.detachAppender(log);
        }
        assertThat(new ArrayList<>(log.list))
                .map(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.matches(".*(checkpoint file|cannot be (used|read)|corrupt).*"))
                .isEmpty();
        cluster.awaitReady();
    }

    private void assertWritesSurvived(LocalCluster cluster) {
        for (int number = 0; number < KEYS; number++) {
            if (inFlight[number]) {
                Optional<Bytes> found = cluster.store(0).get(key(number)).map(VersionedValue::value);
                acknowledged[number] += found.equals(value(number, acknowledged[number] + 1)) ? 1 : 0;
                inFlight[number] = false;
            }
        }
        cluster.running().forEach(node -> await().atMost(PATIENCE).untilAsserted(() -> assertHolds(node.store())));
    }

    private void assertHolds(KeyValueStore store) {
        assertThat(IntStream.range(0, KEYS)
                        .filter(number -> !store.get(key(number), ReadConsistency.local())
                                .map(VersionedValue::value)
                                .equals(value(number, acknowledged[number]))))
                .as("the keys that differ from their last acknowledged write")
                .isEmpty();
        assertThat(store.size())
                .isEqualTo(IntStream.of(acknowledged)
                        .filter(count -> count % 3 != 0)
                        .count());
    }
}
