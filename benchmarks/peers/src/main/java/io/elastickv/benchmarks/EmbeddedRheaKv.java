package io.elastickv.benchmarks;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.options.RocksDBOptions;
import com.alipay.sofa.jraft.rhea.options.StoreEngineOptions;
import com.alipay.sofa.jraft.rhea.storage.KVEntry;
import com.alipay.sofa.jraft.rhea.storage.RocksRawKVStore;
import com.alipay.sofa.jraft.rhea.storage.StorageType;
import com.alipay.sofa.jraft.rhea.util.Constants;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import com.alipay.sofa.jraft.util.StorageOptionsFactory;
import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.samples.LocalCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;

/** A node of RheaKV on RocksDB. Apart from the storage, the settings are those of {@link RheaKvContender}. */
final class EmbeddedRheaKv implements EmbeddedStore {

    private final DefaultRheaKVStore store;

    EmbeddedRheaKv(LocalCluster.Member member, long memoryBytes) {
        Path directory = member.directory();
        // RheaKV's pools of replication buffers would grow until the heap is exhausted.
        System.setProperty("jraft.max_collector_size_per_thread", "0");
        RocksDB.loadLibrary();
        // The default write buffers exceed the cgroup. Like Elastickv, RheaKV gets a quarter of the memory: an eighth
        // for four write buffers, and an eighth for a cache.
        for (Class<?> database : List.of(RocksRawKVStore.class, RocksDBLogStorage.class)) {
            StorageOptionsFactory.registerRocksDBColumnFamilyOptions(
                    database,
                    StorageOptionsFactory.getDefaultRocksDBColumnFamilyOptions()
                            .setWriteBufferSize(memoryBytes / 32)
                            .setMaxWriteBufferNumber(2)
                            .setMinWriteBufferNumberToMerge(1));
        }
        // The cache holds rows, because RheaKV drops the block cache when it copies a registered table configuration.
        StorageOptionsFactory.registerRocksDBOptions(
                RocksRawKVStore.class,
                StorageOptionsFactory.getDefaultRocksDBOptions().setRowCache(new LRUCache(memoryBytes / 8)));
        RocksDBOptions rocks = new RocksDBOptions();
        rocks.setDbPath(directory.resolve("db").toString());
        // The synced Raft log makes the writes durable.
        rocks.setSync(false);
        rocks.setDisableWAL(true);
        rocks.setOpenStatisticsCollector(false);
        StoreEngineOptions engine = RheaKvContender.engine(member.port(), directory.resolve("raft"));
        engine.setStorageType(StorageType.RocksDB);
        engine.setRocksDBOptions(rocks);
        // A snapshot of all data would distort whichever measurement it coincides with.
        engine.getCommonNodeOptions().setSnapshotIntervalSecs(0);
        // The default of 256 messages of 512 KiB for each slow follower does not fit into the heap.
        engine.getCommonNodeOptions().getRaftOptions().setMaxReplicatorInflightMsgs(32);
        store = RheaKvContender.start(String.join(",", member.contacts()), engine);
    }

    /** {@inheritDoc} Also waits until the log is applied, because a backlog of batches could exhaust the heap. */
    @Override
    public void awaitReady() throws InterruptedException {
        store.getPlacementDriverClient().getLeader(Constants.DEFAULT_REGION_ID, true, WAIT_TIMEOUT.toMillis());
        Node node = store.getStoreEngine()
                .getRegionEngine(Constants.DEFAULT_REGION_ID)
                .getNode();
        long began = System.nanoTime();
        while (node.getLastAppliedLogIndex() < node.getLastLogIndex()) {
            if (System.nanoTime() - began > WAIT_TIMEOUT.toNanos()) {
                throw new IllegalStateException("RheaKV did not apply its log within " + WAIT_TIMEOUT);
            }
            Thread.sleep(10);
        }
    }

    @Override
    public CompletableFuture<?> put(Bytes key, Bytes value) {
        return store.put(key.toByteArray(), value.toByteArray()).thenAccept(RheaKvContender::checkAcknowledged);
    }

    @Override
    public CompletableFuture<?> putAll(Map<Bytes, Bytes> entries) {
        List<KVEntry> batch = new ArrayList<>();
        entries.forEach((key, value) -> batch.add(new KVEntry(key.toByteArray(), value.toByteArray())));
        return store.put(batch).thenAccept(RheaKvContender::checkAcknowledged);
    }

    @Override
    public CompletableFuture<Bytes> get(Bytes key) {
        return store.get(key.toByteArray(), true).thenApply(UnsafeBytes::wrap);
    }
}
