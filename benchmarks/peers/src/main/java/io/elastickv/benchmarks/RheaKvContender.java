package io.elastickv.benchmarks;

import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.options.MemoryDBOptions;
import com.alipay.sofa.jraft.rhea.options.PlacementDriverOptions;
import com.alipay.sofa.jraft.rhea.options.RheaKVStoreOptions;
import com.alipay.sofa.jraft.rhea.options.StoreEngineOptions;
import com.alipay.sofa.jraft.rhea.storage.StorageType;
import com.alipay.sofa.jraft.rhea.util.Constants;
import com.alipay.sofa.jraft.util.Endpoint;
import io.elastickv.samples.LocalCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Runs RheaKV with the same guarantees as Elastickv: a synced log and ReadIndex reads. The other settings are those
 * that are fastest on a machine with few processors: one region, in-memory state and shared timers.
 */
final class RheaKvContender implements Contender {

    private final List<DefaultRheaKVStore> stores = new ArrayList<>();

    RheaKvContender(List<Integer> ports, Path directory) {
        String servers = String.join(",", LocalCluster.addresses(ports));
        ports.forEach(port -> stores.add(start(servers, engine(port, directory.resolve("node" + port)))));
        // Wait until a leader has been elected.
        stores.forEach(store -> store.getPlacementDriverClient().getLeader(Constants.DEFAULT_REGION_ID, true, 60_000));
    }

    /** Starts one node of the cluster whose comma-separated addresses are {@code servers}. */
    static DefaultRheaKVStore start(String servers, StoreEngineOptions engine) {
        PlacementDriverOptions placement = new PlacementDriverOptions();
        placement.setFake(true);
        RheaKVStoreOptions options = new RheaKVStoreOptions();
        options.setInitialServerList(servers);
        options.setPlacementDriverOptions(placement);
        options.setStoreEngineOptions(engine);
        DefaultRheaKVStore store = new DefaultRheaKVStore();
        if (!store.init(options)) {
            throw new IllegalStateException("RheaKV did not start on " + engine.getServerAddress());
        }
        return store;
    }

    static StoreEngineOptions engine(int port, Path directory) {
        NodeOptions node = new NodeOptions();
        node.getRaftOptions().setSync(true);
        node.getRaftOptions().setOpenStatistics(false);
        node.setSharedElectionTimer(true);
        node.setSharedVoteTimer(true);
        node.setSharedStepDownTimer(true);
        node.setSharedSnapshotTimer(true);
        StoreEngineOptions engine = new StoreEngineOptions();
        engine.setCommonNodeOptions(node);
        engine.setMetricsReportPeriod(0);
        engine.setServerAddress(new Endpoint("127.0.0.1", port));
        engine.setRaftDataPath(directory.toString());
        engine.setStorageType(StorageType.Memory);
        engine.setMemoryDBOptions(new MemoryDBOptions());
        return engine;
    }

    @Override
    public CompletableFuture<?> put(int node, byte[] key, byte[] value) {
        return stores.get(node).put(key, value).thenAccept(RheaKvContender::checkAcknowledged);
    }

    static void checkAcknowledged(boolean acknowledged) {
        if (!acknowledged) {
            throw new IllegalStateException("RheaKV refused a put");
        }
    }

    @Override
    public CompletableFuture<byte[]> get(int node, byte[] key) {
        return stores.get(node).get(key);
    }
}
