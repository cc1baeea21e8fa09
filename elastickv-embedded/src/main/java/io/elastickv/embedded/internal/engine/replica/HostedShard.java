package io.elastickv.embedded.internal.engine.replica;

import static io.elastickv.embedded.internal.engine.replica.HostedReplica.GROUP_ID;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.engine.ConsensusProtocol;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.replicas.checkpoint.CheckpointMetrics;
import io.elastickv.embedded.internal.replicas.checkpoint.CheckpointService;
import io.elastickv.embedded.internal.replicas.checkpoint.Checkpointer;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotSenders;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.replicas.replica.NodeCheckpoints;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * The node's only shard, which owns all slots. The shard consists of the state machine, the replica, and the components
 * that write checkpoints and send checkpoints to other nodes. Thread-safe.
 */
public final class HostedShard implements LocalShard, AutoCloseable {

    /**
     * The shard's epoch, which is the version number of its set of slots. The epoch is constant, because slots never
     * move with this engine.
     */
    public static final long EPOCH = 1;

    private final NodeThreads threads;
    private final Recovery recovery;
    private final CheckpointService service;
    private final ShardCheckpoints checkpoints;
    private final Checkpointer checkpointer;
    private final HostedReplica replica;
    private final ShardEndpoint endpoint;

    private HostedShard(
            ReplicaContext context, ShardStateMachine machine, CheckpointDirectory directory, Recovery recovery) {
        this.threads = context.threads();
        this.recovery = recovery;
        this.service = new CheckpointService(
                context.config(),
                context.local().files(),
                context.rpc(),
                threads,
                () -> List.of(replica()),
                group -> group == GROUP_ID ? checkpoints() : null,
                SnapshotSenders.LEADER,
                context.isActive());
        this.checkpoints = service.of(GROUP_ID, machine, directory);
        this.checkpointer = service.checkpointer();
        this.replica = new HostedReplica(context, machine, recovery, checkpoints, () -> checkpointer.request(GROUP_ID));
        this.endpoint = new ShardEndpoint(replica, machine, threads.readers());
    }

    /**
     * Restores the state from the newest usable checkpoint, and registers the RPC handlers that serve snapshots. This
     * method blocks while it reads the checkpoint. The log entries after the checkpoint are applied later, once the
     * Raft protocol has started.
     *
     * @throws IllegalStateException if a problem on this machine prevents reading the checkpoints
     */
    public static HostedShard recover(ReplicaContext context) {
        ShardStateMachine machine = context.stores().newMachine(GROUP_ID, EPOCH, SlotRanges.of(0, KeySlot.COUNT - 1));
        boolean recovered = false;
        try {
            CheckpointDirectory directory = CheckpointDirectory.open(
                    context.local().directory().files(), context.local().checkpoints(), GROUP_ID);
            Recovery recovery = Recovery.load(directory, context.local().files().group(GROUP_ID), machine);
            HostedShard shard = new HostedShard(context, machine, directory, recovery);
            recovered = true;
            return shard;
        } catch (IOException e) {
            throw new IllegalStateException(
                    "the checkpoints in " + context.local().checkpoints() + " cannot be read: " + e.getMessage(), e);
        } finally {
            if (!recovered) {
                machine.close();
            }
        }
    }

    /**
     * Connects the replica to the Raft protocol {@code raft} and schedules the checkpoints. Must be called before
     * {@code raft} starts. Two steps are left to the caller: attaching {@link #state()} to {@code raft}, and starting
     * the node's periodic tasks.
     */
    public void start(ConsensusProtocol raft) {
        replica.start(raft);
        threads.every(NodeCheckpoints.POLL_MILLIS, service::poll);
    }

    /**
     * Blocks until the replica has replayed the committed entries in its log after a start. A local read before that
     * point could miss committed writes. If the replica stops or needs a snapshot, the method returns early.
     *
     * <p>The Raft protocol and the event loop must already be running.
     */
    public void awaitReplay() {
        recovery.awaitReplay();
    }

    /** Returns the state that the node attaches to the protocol. */
    public ReplicatedState state() {
        return replica.state();
    }

    /** Returns the replica. */
    public HostedReplica replica() {
        return replica;
    }

    @Override
    public Map<String, Long> followerLags() {
        return replica.followerLags();
    }

    @Override
    public ShardEndpoint endpoint() {
        return endpoint;
    }

    /**
     * Returns the checkpoint files and their readers. The returned object identifies a checkpoint by its command index,
     * which counts commands, and not by its index in the Raft log.
     */
    @Override
    public ShardCheckpoints checkpoints() {
        return checkpoints;
    }

    /** See {@link CheckpointService#fitTo}. */
    public void fitTo(DataDirectory directory, MemoryGuard guard) {
        service.fitTo(directory, guard);
    }

    /** Returns the counters of checkpoints and snapshot transfers. */
    public CheckpointMetrics figures() {
        return service.figures();
    }

    /**
     * Prevents checkpoints while a backup is using the state. {@code byOthers} takes the ID of a Raft group and returns
     * whether a backup is currently using that group's state.
     */
    public void excludeCheckpointsWhile(IntPredicate byOthers) {
        checkpointer.excludeWhile(byOthers);
    }

    /** Stops the replica and completes its pending requests. Must be called before the event loop is closed. */
    public void stop() {
        checkpointer.close();
        loop().executeUnlessEnded(replica::stop);
    }

    /** Aborts a checkpoint in progress and frees the state. Must be called after the event loop has ended. */
    @Override
    public void close() {
        checkpointer.close();
        stateMachine().endCapture("the node is closing");
        checkpoints.close();
        stateMachine().close();
    }
}
