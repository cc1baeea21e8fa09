package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.node.base.DutyCycle;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.raft.CheckpointedReplica;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.transport.Rpc;
import java.util.Collection;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Creates and connects a node's checkpointer, snapshot server and snapshot fetcher, for any engine. Thread-safe. */
public final class CheckpointService {

    private final NodeConfig.Storage storage;
    private final NodeLog log;
    private final NodeThreads threads;
    private final CheckpointMetrics figures = new CheckpointMetrics();
    private final Environment environment;
    private final DutyCycle pace;
    private final SnapshotFetcher fetcher;
    private final Checkpointer checkpointer;
    private final SnapshotServer server;

    /**
     * Creates the components, and registers the RPC handlers that serve snapshots.
     *
     * @param rpc the node's network, which must not be connected yet
     * @param replicas supplies the node's current replicas
     * @param filesOf returns the checkpoints of a Raft group, or null if the node has no replica of the group
     */
    public CheckpointService(
            NodeConfig config,
            NodeLog log,
            Rpc rpc,
            NodeThreads threads,
            Supplier<? extends Collection<? extends CheckpointedReplica>> replicas,
            IntFunction<@Nullable ShardCheckpoints> filesOf,
            SnapshotSenders senders,
            Predicate<ClusterFeature> isActive) {
        this.storage = config.storage();
        this.log = log;
        this.threads = threads;
        this.environment = config.environment();
        this.pace = new DutyCycle(environment::nanoTime, environment::park);
        this.fetcher = new SnapshotFetcher(
                rpc,
                threads::after,
                environment::nanoTime,
                environment.adapt(SnapshotMemory.class, SnapshotMemory.of(config)),
                () -> isActive.test(ClusterFeature.DIRECT_SNAPSHOTS));
        this.checkpointer = new Checkpointer(
                log,
                replicas,
                storage.checkpoints(),
                pace,
                threads.background(),
                () -> threads.control(this::poll),
                environment::nanoTime);
        checkpointer.take(
                new CheckpointTurns(config.name(), rpc, environment::nanoTime, () -> threads.control(this::poll)));
        this.server = new SnapshotServer(
                filesOf,
                senders,
                checkpointer::request,
                threads.serving(),
                threads::after,
                environment::nanoTime,
                storage.snapshotBytesPerSecond(),
                figures);
        server.register(rpc::register);
    }

    /** Creates the object that writes and fetches the checkpoints of one replica. */
    public ShardCheckpoints of(int group, ShardStateMachine machine, CheckpointDirectory directory) {
        return new ShardCheckpoints(
                environment,
                group,
                machine,
                directory,
                fetcher,
                threads.background(),
                storage.checkpoints().retained(),
                pace,
                figures,
                environment::nanoTime);
    }

    /** Fits the log and the checkpoints to the directory's disk, and tells the guard when that disk is full. */
    public void fitTo(DataDirectory directory, MemoryGuard guard) {
        checkpointer.fitTo(new DiskKeeper(directory, log, guard, storage.onDisk()));
    }

    /** Returns the component that decides when checkpoints are written. */
    public Checkpointer checkpointer() {
        return checkpointer;
    }

    /** Returns the counters of checkpoints and snapshot transfers. */
    public CheckpointMetrics figures() {
        return figures;
    }

    /**
     * Starts a checkpoint if one is due, and releases the checkpoints that other nodes have stopped fetching. Must be
     * called regularly on the control thread.
     */
    public void poll() {
        threads.assertOnControlThread();
        checkpointer.poll();
        server.expireLeases();
    }
}
