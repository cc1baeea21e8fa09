package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ShardLoadInfo;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.TestSettings;
import io.elastickv.embedded.TestStorage;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a node releases the disk space of deleted data, even if no further writes follow the deletion. */
@Timeout(240)
@Tag("ci")
class DiskSpaceIT {

    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final int KEYS_PER_SHARD = 100;
    private static final Bytes LARGE = Bytes.copyOf(new byte[20_000]);
    private static final Bytes SMALL = Bytes.utf8("small");

    /**
     * The expected disk usage of a node without data. With this test's settings, the node keeps 768 KiB of log. Small
     * checkpoints account for the rest.
     */
    private static final long EMPTY_BYTES = 850 << 10;

    private static LocalCluster start(int nodes, int shards) {
        return LocalCluster.builder()
                .nodes(nodes)
                .shards(shards)
                .customize(
                        (i, builder) -> TestSettings.segmentBytes(builder.checkpoints(256 << 10, 512 << 20), 256 << 10))
                .startAndAwaitReady();
    }

    private static List<Bytes> keysOf(LocalCluster cluster, int shard) {
        // If the engine has only one shard, each value of "shard" still gets a separate set of keys.
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> Bytes.utf8("key-" + shard + "-" + i))
                .filter(key -> !cluster.isElastic() || cluster.shardOf(key) == shard)
                .limit(KEYS_PER_SHARD)
                .toList();
    }

    private static long size(File file) {
        File[] children = file.listFiles();
        // On the disk storage, each checkpoint has 12 bytes of counters per slot, whatever the size of the data.
        return children == null
                ? (file.getName().endsWith(".database") ? 0 : file.length())
                : Arrays.stream(children).mapToLong(DiskSpaceIT::size).sum();
    }

    private static long dataBytes(LocalCluster cluster, int node) {
        return size(cluster.directoryOf(node).resolve("wal").toFile())
                + size(cluster.directoryOf(node).resolve("checkpoints").toFile());
    }

    private static void awaitSmall(LocalCluster cluster, int node) {
        Awaitility.await("the disk use of node " + node)
                .atMost(PATIENCE)
                .untilAsserted(() -> assertThat(dataBytes(cluster, node)).isLessThan(EMPTY_BYTES));
    }

    private static void assertIndependentCheckpoints(File directory) throws IOException {
        File[] manifests = directory.listFiles((parent, name) -> name.endsWith(".manifest"));
        assertThat(manifests).hasSize(2);
        List<String> names = new ArrayList<>();
        for (File manifest : manifests) {
            CheckpointManifest.decode(Files.readAllBytes(manifest.toPath()))
                    .files()
                    .forEach(file -> names.add(file.name()));
        }
        assertThat(names).doesNotHaveDuplicates();
    }

    @Test
    void everyReplicaReleasesTheSpaceOfDeletedExpiredAndOverwrittenValues() {
        try (LocalCluster cluster = start(3, 4)) {
            KeyValueStore store = cluster.store(0).withTimeout(Duration.ofSeconds(30));
            // The fourth shard stays idle, and its only entry is in the oldest log segment.
            Bytes idle = keysOf(cluster, 3).get(0);
            store.put(idle, SMALL);
            keysOf(cluster, 0).forEach(key -> store.put(key, LARGE));
            keysOf(cluster, 1).forEach(key -> store.put(key, LARGE));
            keysOf(cluster, 2)
                    .forEach(key -> store.put(key, LARGE, PutOptions.defaults().expireAfter(Duration.ofHours(1))));
            Awaitility.await().atMost(PATIENCE).until(() -> dataBytes(cluster, 2) > 6_000_000);

            cluster.stop(2);
            keysOf(cluster, 0).forEach(store::delete);
            keysOf(cluster, 1).forEach(key -> store.put(key, SMALL));
            cluster.advanceClocks(Duration.ofHours(2));
            awaitSmall(cluster, 0);
            awaitSmall(cluster, 1);
            // The nodes report their sizes periodically.
            Awaitility.await()
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(
                                    cluster.node(0).cluster().loads(PATIENCE).shards())
                            .extracting(ShardLoadInfo::sizeBytes)
                            .hasSize(cluster.isElastic() ? 4 : 1)
                            .allMatch(bytes -> bytes < 10_000));

            // The node that missed the deletions fetches small snapshots and discards its large checkpoints.
            cluster.restart(2);
            awaitSmall(cluster, 2);
            assertThat(cluster.store(2).size()).isEqualTo(KEYS_PER_SHARD + 1);
            assertThat(cluster.store(2).get(idle, ReadConsistency.local())).isPresent();
        }
    }

    @Test
    void aSingleNodeStillSurvivesADamagedCheckpointAfterReleasingSpace() throws IOException {
        try (LocalCluster cluster = start(1, 1)) {
            KeyValueStore store = cluster.store(0).withTimeout(Duration.ofSeconds(30));
            List<Bytes> keys = keysOf(cluster, 0);
            keys.forEach(key -> store.put(key, LARGE));
            store.clear();
            keys.forEach(key -> store.put(key, SMALL));
            awaitSmall(cluster, 0);
            // Wait until the node's checkpoints have no file in common, so that damaging one file leaves the other
            // checkpoint intact. The node writes such checkpoints when it reclaims disk space. A small directory does
            // not prove that this has happened, because ordinary checkpoints, which reuse each other's files, can be
            // small too.
            File directory = cluster.directoryOf(0).resolve("checkpoints/0").toFile();
            Awaitility.await()
                    .atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(NoSuchFileException.class)
                    .untilAsserted(() -> assertIndependentCheckpoints(directory));
            cluster.stop(0);

            // File names are ascending numbers, so the last bucket file belongs to the newest checkpoint.
            File newest = Arrays.stream(directory.listFiles())
                    .filter(file -> file.getName().endsWith(TestStorage.entriesSuffix()))
                    .max(Comparator.comparing(File::getName))
                    .orElseThrow();
            Files.write(newest.toPath(), new byte[(int) newest.length()]);
            cluster.restart(0);
            cluster.awaitReady();
            assertThat(cluster.store(0).withTimeout(PATIENCE).size()).isEqualTo(KEYS_PER_SHARD);
        }
    }
}
