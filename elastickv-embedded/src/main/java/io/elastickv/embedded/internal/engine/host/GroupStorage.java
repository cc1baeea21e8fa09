package io.elastickv.embedded.internal.engine.host;

import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.engine.ConsensusEngine;
import io.elastickv.embedded.internal.engine.ConsensusProtocol;
import io.elastickv.embedded.internal.engine.EngineRoster;
import io.elastickv.embedded.internal.engine.replica.HostedShard;
import io.elastickv.embedded.internal.engine.replica.ReplicaContext;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.node.NodeStorage;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.placement.load.LoadReport;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.replicas.directory.DiskWatch;
import io.elastickv.embedded.internal.replicas.directory.NodeDisk;
import io.elastickv.embedded.internal.replicas.directory.NodeStores;
import io.elastickv.embedded.internal.replicas.replica.StorageUpkeep;
import io.elastickv.embedded.internal.routing.FullNodes;
import io.elastickv.embedded.internal.routing.Router;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The components that only a node that stores data has: the data directory with the log, the Raft protocol and the
 * replica. Thread-safe.
 */
final class GroupStorage implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GroupStorage.class);
    private static final long POLL_MILLIS = 100;
    private static final long HAND_OVER_MILLIS = 1000;

    final DataDirectory directory;
    final ConsensusProtocol raft;
    final HostedShard shard;
    final MemoryGuard memory;

    private final NodeConfig config;
    private final NodeThreads threads;
    private final NodeLog log;
    private final NodeStores stores;

    /**
     * Recovers the state from the newest checkpoint.
     *
     * @throws IllegalStateException if the data cannot be read
     */
    GroupStorage(ConsensusEngine.LocalLog local, MemoryGuard memory, ReplicaContext context) {
        this.config = context.config();
        this.threads = context.threads();
        this.memory = memory;
        this.directory = local.directory();
        this.raft = local.protocol();
        this.log = local.files();
        this.stores = context.stores();
        this.shard = HostedShard.recover(context);
    }

    /**
     * Checks that the storage engine can run in this JVM, and returns the guard for its memory.
     *
     * @throws IllegalStateException if the storage engine cannot run
     */
    static MemoryGuard checkedMemory(NodeConfig config) {
        NodeDisk.checkStorageEngine(config);
        return NodeStores.guard(config);
    }

    /**
     * Starts the engine, and blocks until the replica has replayed its log.
     *
     * @param failure receives the reason if this node loses its directory
     */
    void connect(ConsensusEngine engine, Consumer<String> failure) {
        NodeStorage.keepLocked(directory, threads, failure);
        shard.start(raft);
        engine.connect(shard.state());
        shard.awaitReplay();
    }

    /**
     * Schedules the periodic tasks.
     *
     * @param exporting tests whether a backup is currently reading the state of a Raft group. While a backup is
     *     reading, the group must not write a checkpoint.
     * @param roster tells the other nodes when this node becomes full, has room again, or has a new write limit
     */
    void begin(IntPredicate exporting, Router router, EngineRoster roster) {
        FullNodes fullNodes = router.fullNodes();
        shard.fitTo(directory, memory);
        // The event loop of this engine never syncs the log.
        router.gate().watchDisk(DiskWatch.start(config.name(), directory, threads, () -> {})::problem);
        shard.excludeCheckpointsWhile(exporting);
        threads.everyEvenIfBlocked(POLL_MILLIS, false, () -> {
            if (memory.poll()) {
                fullNodes.set(config.name(), memory.isFull());
                router.writeLimits().announce(config.name(), roster.attributes(), memory.writeLimitMebibytes());
                roster.broadcast();
            }
        });
        StorageUpkeep upkeep = new StorageUpkeep(
                () -> List.of(shard.stateMachine()), memory::usedFraction, threads.upkeep(), System::nanoTime);
        threads.every(POLL_MILLIS, upkeep::poll);
        directory.onDescriptorShortage(() -> threads.runEssentialTasksWhile(directory::isWaitingForDescriptor));
        directory.waitForDescriptors(true);
        fullNodes.watchDescriptors(config.name(), directory::isWaitingForDescriptor);
    }

    LoadReport measureLoad(long nowMillis) {
        List<LoadReport.Replica> replicas = List.of(shard.measureLoad(System.nanoTime()));
        return new LoadReport(config.name(), nowMillis, directory.freeBytes(), Double.NaN, replicas);
    }

    NodeMetrics metrics() {
        return shard.figures().with(log.stats());
    }

    /** Hands the leadership to another member, so that the others need not wait for an election timeout. */
    void handOver(EngineRoster roster) {
        long others = roster.members().stream()
                .filter(member -> !member.equals(config.name()) && roster.isUp(member))
                .count();
        if (raft.status().leading() && others >= raft.status().members().majority()) {
            try {
                raft.transferLeadership(null).get(HAND_OVER_MILLIS, TimeUnit.MILLISECONDS);
            } catch (ExecutionException | TimeoutException e) {
                LOG.debug(
                        "node {} closes without a successor; the other members will elect a leader", config.name(), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Frees the state and releases the directory. Call this method after the protocol and the event loop have ended.
     */
    @Override
    public void close() {
        NodeDisk.closeQuietly(shard);
        NodeDisk.closeQuietly(stores);
        NodeDisk.closeQuietly(directory);
    }
}
