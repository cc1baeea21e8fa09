package io.elastickv.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.TestSettings;
import io.elastickv.embedded.TmpfsMounts;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what only the disk storage does. The shared tests, which pom.xml lists, cover everything else. */
@Timeout(240)
@Tag("ci")
final class DiskStorageIT {
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final int KEYS = 200;

    private final StorageEngine[] storages = {StorageEngine.DISK, StorageEngine.DISK, StorageEngine.DISK};

    @TempDir
    private Path directory;

    private LocalCluster start() {
        return LocalCluster.builder()
                .shards(2)
                .directory(directory)
                .requestTimeout(Duration.ofSeconds(30))
                .customize((i, builder) -> TestSettings.segmentBytes(
                        builder.storage(storages[i]).checkpoints(256 << 10, 2 << 20), 256 << 10))
                .startAndAwaitReady();
    }

    private static Bytes key(int number) {
        return Bytes.utf8("key-" + number);
    }

    private static Bytes value(int number, int round) {
        byte[] bytes = new byte[10_000];
        new SplittableRandom(number * 1_000L + round).nextBytes(bytes);
        return Bytes.copyOf(bytes);
    }

    private static void write(KeyValueStore store, int round) {
        IntStream.range(0, KEYS).forEach(i -> store.put(key(i), value(i, round)));
    }

    private static void assertHolds(KeyValueStore store, int round) {
        for (int i = 0; i < KEYS; i++) {
            assertThat(store.get(key(i)).map(VersionedValue::value))
                    .as("key %d", i)
                    .contains(value(i, round));
        }
    }

    /** Makes a node the leader of all shards, so that no other node can answer in its place, and checks its data. */
    private static void assertReplicasHold(LocalCluster cluster, int node, int round) {
        cluster.node(node).cluster().shards().forEach(shard -> cluster.transferLeadership(shard.id(), node));
        assertHolds(cluster.store(node), round);
    }

    private static Stream<File> files(File parent, String suffix) {
        File[] children = parent.listFiles();
        return children == null
                ? Stream.of(parent).filter(file -> file.getName().endsWith(suffix))
                : Arrays.stream(children).flatMap(child -> files(child, suffix));
    }

    private static List<File> checkpointFiles(LocalCluster cluster, int node, String suffix) {
        return files(cluster.directoryOf(node).resolve("checkpoints/0").toFile(), suffix)
                .toList();
    }

    /** Writes until the other nodes have dropped the log that a stopped node needs. */
    private static void writeBeyondTheLog(LocalCluster cluster, int node, int round) {
        long before = cluster.node(node).metrics().checkpointsWritten();
        await().atMost(PATIENCE).until(() -> {
            write(cluster.store(node), round);
            return cluster.node(node).metrics().checkpointsWritten() >= before + 8;
        });
    }

    @Test
    void aClusterChangesItsStorageNodeByNodeInBothDirections() {
        Arrays.fill(storages, StorageEngine.HEAP);
        try (LocalCluster cluster = start()) {
            int round = 0;
            for (StorageEngine target : List.of(StorageEngine.DISK, StorageEngine.OFF_HEAP)) {
                writeBeyondTheLog(cluster, 0, ++round);
                Path backup = directory.resolve(target + ".backup");
                cluster.node(0).backups().exportTo(backup, PATIENCE);
                int backedUp = round;
                for (int node = 0; node < 3; node++) {
                    cluster.stop(node);
                    storages[node] = target;
                    if (node == 0) {
                        writeBeyondTheLog(cluster, 1, ++round);
                    }
                    cluster.restart(node);
                    cluster.awaitReady();
                    assertReplicasHold(cluster, node, round);
                    assertThat(cluster.node(node).metrics().snapshotsInstalled() > 0)
                            .as("only the first node needs a snapshot from the other storage")
                            .isEqualTo(node == 0);
                    int converted = node;
                    String oldFormat = target == StorageEngine.DISK ? ".bucket" : ".database";
                    await().atMost(PATIENCE)
                            .until(() -> checkpointFiles(cluster, converted, oldFormat)
                                    .isEmpty());
                }
                cluster.store(0).clear();
                cluster.node(0).backups().importFrom(backup, ImportMode.OVER_EXISTING, PATIENCE);
                assertHolds(cluster.store(1), backedUp);
            }
        }
    }

    @Test
    void aCorruptTableFileIsRepairedFromAnotherReplica() throws IOException {
        try (LocalCluster cluster = start()) {
            writeBeyondTheLog(cluster, 0, 1);
            // Move the keys out of the log, so that the restart does not read or overwrite them.
            long before = cluster.node(2).metrics().checkpointsWritten();
            await().atMost(PATIENCE).until(() -> {
                IntStream.range(0, 50).forEach(i -> cluster.store(0).put(key(KEYS + i), value(i, 0)));
                return cluster.node(2).metrics().checkpointsWritten() >= before + 8;
            });
            cluster.stop(2);
            for (File table : checkpointFiles(cluster, 2, ".sst")) {
                try (RandomAccessFile file = new RandomAccessFile(table, "rw")) {
                    for (long offset = 100; offset < file.length() / 2; offset += 5_000) {
                        file.seek(offset);
                        file.writeLong(0);
                    }
                }
            }
            cluster.restart(2);
            assertHolds(cluster.store(2), 1);
            await().atMost(PATIENCE).until(() -> {
                assertHolds(cluster.store(2), 1);
                return cluster.node(2).metrics().snapshotsInstalled() > 0;
            });
            assertReplicasHold(cluster, 2, 1);
        }
    }

    @Test
    void aNearlyFullDiskRefusesWritesUntilDeletesHaveFreedSpace() {
        try (TmpfsMounts mounts = new TmpfsMounts(DiskStorageIT.class)) {
            mounts.mount(directory.resolve(LocalCluster.nameOf(1)), "size=256m");
            try (LocalCluster cluster = start()) {
                KeyValueStore store = cluster.store(0);
                IntStream.range(0, 1_000).forEach(i -> store.put(key(i), value(i, 0)));
                fillUpTo(cluster.directoryOf(1), 70 << 20);
                AtomicInteger written = new AtomicInteger(1_000);
                assertThatThrownBy(() -> IntStream.range(0, 5_000)
                                .forEach(i -> store.put(key(written.getAndIncrement()), value(i, 0))))
                        .isInstanceOf(OverloadedException.class)
                        .hasMessageContainingAll("n1", "disk");

                IntStream.range(KEYS, written.get()).forEach(i -> store.delete(key(i)));

                await().atMost(PATIENCE)
                        .until(() -> cluster.directoryOf(1).toFile().getUsableSpace() > 75 << 20);
                await().atMost(PATIENCE)
                        .ignoreException(OverloadedException.class)
                        .untilAsserted(() -> store.put(key(KEYS), value(0, 0)));
                assertReplicasHold(cluster, 1, 0);
            }
        }
    }

    @Test
    void theLogUsesSmallFilesOnASmallDisk() {
        try (TmpfsMounts mounts = new TmpfsMounts(DiskStorageIT.class)) {
            Path disk = directory.resolve("small");
            mounts.mount(disk, "size=128m");
            try (ElastickvNode node = Elastickv.builder()
                    .name("small")
                    .address("127.0.0.1", 0)
                    .dataDirectory(disk.resolve("data"))
                    .storage(StorageEngine.DISK)
                    .shards(1)
                    .start()) {
                node.awaitReady(PATIENCE);
                write(node.store(), 0);

                assertThat(files(disk.resolve("data/wal").toFile(), "").map(File::length))
                        .isNotEmpty()
                        .allMatch(length -> length <= 1 << 20);
                assertHolds(node.store(), 0);
            }
        }
    }

    @Test
    void aPutDoesNotOvertakeARangeDeletionThatWaitsForTheDisk() {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .storage(StorageEngine.DISK)
                .customize((i, builder) -> builder.checkpoints(256 << 10, 2 << 20))
                .startAndAwaitReady()) {
            IntStream.range(0, KEYS).forEach(i -> cluster.store(0).put(Bytes.utf8("{" + i + "}old"), value(i, 0)));
            await().atMost(PATIENCE)
                    .until(() -> !checkpointFiles(cluster, 0, ".manifest").isEmpty());
            cluster.stop(0);
            cluster.restart(0).awaitReady(PATIENCE);
            KeyValueStore store = cluster.store(0);
            store.delete(key(0)); // Opens the client's session.

            for (int i = 0; i < KEYS; i++) {
                CompletableFuture.allOf(
                                store.partition(Bytes.utf8("{" + i + "}"))
                                        .async()
                                        .delete(),
                                store.async().put(Bytes.utf8("{" + i + "}new"), Bytes.utf8("value")))
                        .join();
            }

            assertThat(store.size()).isEqualTo(KEYS);
        }
    }

    private static void fillUpTo(Path mount, long freeBytes) {
        try {
            while (mount.toFile().getUsableSpace() > freeBytes) {
                Files.write(
                        mount.resolve("filler"),
                        new byte[1 << 20],
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
