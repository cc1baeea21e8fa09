package io.elastickv.rocksdb;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests restoring the shipped log into the storages that the simulation does not use. */
@Timeout(240)
final class LogRestoreIT {
    private static final Bytes LARGE = Bytes.copyOf(new byte[4 << 20]);

    private final Map<Bytes, VersionedValue> entries = new HashMap<>();
    private final SortedMap<String, String> ordered = new TreeMap<>();
    private final Set<Thread> earlierThreads = Thread.getAllStackTraces().keySet();

    @TempDir
    Path root;

    private int splits;

    @Tag("ci")
    @Test
    void anotherStorageRestoresVersionsShardsAndSettings() throws IOException {
        stopAndRestore(StorageEngine.DISK, StorageEngine.OFF_HEAP);
    }

    @Tag("extended")
    @ParameterizedTest
    @CsvSource({"DISK, DISK", "OFF_HEAP, DISK"})
    void theDiskStorageRestartsFromARestoredDirectory(StorageEngine from, StorageEngine to) throws IOException {
        stopAndRestore(from, to);
    }

    private void stopAndRestore(StorageEngine from, StorageEngine to) throws IOException {
        try (DisposableCluster cluster = cluster()) {
            ElastickvNode first = cluster.start(builder -> builder.storage(from));
            first.awaitReady(PATIENCE);
            first.admin().setAutomation(Automation.REPAIRS, PATIENCE);
            first.admin().setReplicationFactor(5, PATIENCE);
            first.admin().holdUpgrade(PATIENCE);
            splitAndWrite(first);
            outgrowBase(cluster, first);
            splitAndWrite(first);
            first.admin().mergeShards(0, PATIENCE);
            splitAndWrite(first);
            assertThat(cluster.directoryOf(first.name()).resolve("backups-in-transit"))
                    .doesNotExist();
            Map<Integer, List<SlotRange>> shards = shardsOf(first);
            cluster.stop(List.of(first));

            ElastickvNode second = check(cluster.start(builder -> builder.storage(to)));
            assertThat(shardsOf(second)).isEqualTo(shards);
            splitAndWrite(second);
            cluster.crash(second);

            ElastickvNode restarted = check(
                    cluster.start(second.name(), cluster.directoryOf(second.name()), builder -> builder.storage(to)));
            assertThat(restarted.cluster().clusterId())
                    .isEqualTo(second.cluster().clusterId());
            cluster.stop(List.of(restarted));

            cluster.stop(List.of(check(cluster.start(builder -> builder.storage(from)))));
        }
        DisposableCluster.awaitNoNodeThreadsExcept(earlierThreads);
    }

    @Tag("extended")
    @ParameterizedTest
    @EnumSource(names = {"DISK", "OFF_HEAP"})
    void closingDuringARestoreFreesTheStatesAndKeepsTheLog(StorageEngine storage) {
        try (DisposableCluster cluster = cluster()) {
            ElastickvNode first = cluster.startReady(1).get(0);
            DisposableCluster.awaitShipped(first);
            IntStream.range(0, 3).forEach(i -> put(first, "large-" + i, LARGE));
            cluster.stop(List.of(first));
            StoredBytes stored = storage == StorageEngine.DISK ? StoredBytes.DISK : StoredBytes.OFF_HEAP;
            long before = stored.total();
            AtomicBoolean hangs = new AtomicBoolean();
            cluster.intercept((method, name) -> {
                if (method.equals("writeStream") && stored.total() > before) {
                    hangs.set(true);
                    new CountDownLatch(1).await();
                }
            });

            ElastickvNode founder = cluster.start(builder -> builder.storage(storage));
            await().atMost(PATIENCE).untilTrue(hangs);
            cluster.stop(List.of(founder));

            DisposableCluster.awaitNoNodeThreadsExcept(earlierThreads);
            assertThat(stored.total()).isLessThanOrEqualTo(before);
            cluster.intercept((method, name) -> {});
            checkEntries(cluster.start());
        }
    }

    private DisposableCluster cluster() {
        return new DisposableCluster(
                root, builder -> builder.shards(1).requestTimeout(PATIENCE).handOverTimeout(PATIENCE));
    }

    private void splitAndWrite(ElastickvNode node) {
        splits++;
        node.admin().splitShard(0, KeySlot.COUNT - 3_000 * splits, PATIENCE);
        for (int i = 0; i < 20; i++) {
            String key = i + "-" + splits;
            put(node, key, Bytes.utf8("value of " + key));
            map(node).put(key, key);
            ordered.put(key, key);
        }
    }

    private void put(ElastickvNode node, String name, Bytes value) {
        Bytes key = Bytes.utf8(name);
        node.store().put(key, value, PutOptions.defaults().expireAfter(Duration.ofDays(1)));
        entries.put(key, node.store().get(key).orElseThrow());
    }

    /** Moves the data from the log's entries into snapshots. */
    private void outgrowBase(DisposableCluster cluster, ElastickvNode node) throws IOException {
        DisposableCluster.awaitShipped(node);
        String base = cluster.base();
        for (long bytes = 0; bytes <= LogLimits.DEFAULT.logBytes(); bytes += LARGE.length()) {
            put(node, "large", LARGE);
        }
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(cluster.base()).isNotIn("", base));
    }

    private ElastickvNode check(ElastickvNode node) {
        node.awaitReady(PATIENCE);
        checkEntries(node);
        assertThat(map(node).range()).containsExactlyElementsOf(ordered.entrySet());
        assertThat(node.cluster().automation()).isEqualTo(Automation.REPAIRS);
        assertThat(node.cluster().replicationFactor()).isEqualTo(5);
        assertThat(node.admin().upgradeStatus(PATIENCE).held()).isTrue();
        return node;
    }

    private void checkEntries(ElastickvNode node) {
        entries.forEach((key, entry) -> assertThat(node.store().get(key)).contains(entry));
        assertThat(node.statistics().acceptedLosses()).isZero();
    }

    private static DistributedMap<String, String> map(ElastickvNode node) {
        return node.map("ordered", Codecs.utf8(), Codecs.utf8());
    }

    private static Map<Integer, List<SlotRange>> shardsOf(ElastickvNode node) {
        return node.cluster().shards().stream().collect(Collectors.toMap(ShardInfo::id, ShardInfo::slots));
    }
}
