package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.LossMarker;
import io.elastickv.embedded.internal.heap.BatchSize;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.ShippingGate;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.contract.GroupTransport;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.directory.NodeStores;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.routing.leader.ServiceGate;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import io.elastickv.embedded.internal.transport.NodeChannel;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/** Creates the components of a replica, such as the state machine and the Raft core. */
public record NodeParts(
        NodeConfig config,
        NodeStores stores,
        NodeDirectory directory,
        NodeLog log,
        NodeChannel channel,
        IntFunction<EventLoop> loopOf,
        GroupListener listener,
        NodeThreads threads,
        NodeCheckpoints checkpoints,
        ServiceGate gate,
        ShippingGate.Policy shipping,
        NodeLeases leases) {

    /**
     * A new replica may always catch up by replaying at least this many log entries. Writing a new checkpoint for the
     * replica would take longer than such a replay.
     */
    private static final long LEAST_REPLAY_LIMIT = 2_000;

    /** Sending and applying one log entry costs about as much as writing this many keys to a checkpoint. */
    private static final int KEYS_PER_REPLAYED_ENTRY = 4;

    private static final long LEAST_CACHE_BYTES = 64L << 10;

    /** The parts that a replica's group calls. */
    public record Ports(
            RaftCore core,
            GroupTransport transport,
            StateMachine machine,
            GroupSnapshots snapshots,
            GroupListener listener) {}

    /** Creates a state machine in the state at the beginning of the shard's log. */
    ShardStateMachine machine(SplitOrigin origin) {
        return config.environment()
                .adapt(
                        ShardStateMachine.class,
                        stores.newMachine(origin.shard(), origin.epoch(), SlotRanges.of(origin.slots())));
    }

    /**
     * Assembles a replica from its recovered state.
     *
     * @param replicasHere the number of replicas that share the node's memory
     */
    ShardHost assemble(
            ShardFactory.Request request,
            int replicasHere,
            ShardStateMachine machine,
            ShardCheckpoints own,
            ShardRecovery.Recovered recovered) {
        SplitOrigin origin = request.origin();
        int id = origin.shard();
        GroupFrames frames = new GroupFrames(request.memberId());
        RaftCore core = new RaftCore(
                config.environment().adapt(RaftConfig.class, raftConfig(request.memberId(), origin, replicasHere)),
                recovered.restored(),
                config.environment().nanoTime(),
                config.wallMillis().getAsLong(),
                new SplittableRandom(config.environment().random().nextLong()));
        if (directory.arbitratesPairs()) {
            core.arbitratePairs();
        }
        core.markLosses(this::lossMarker);
        core.limitReplays(() -> replayLimit(machine, own));
        Ports ports =
                config.environment().adapt(Ports.class, new Ports(core, frames.over(channel), machine, own, listener));
        ReplicaGroup group = new ReplicaGroup(
                loopOf.apply(id),
                ports.core(),
                log.group(id),
                ports.transport(),
                ports.machine(),
                ports.snapshots(),
                ports.listener(),
                origin.preferredLeader(),
                recovered.start());
        group.shipping().follow(shipping, () -> machine.ownership().epoch());
        if (config.consensus().leaseReads() && id != Catalog.GROUP) {
            group.useLeases(config.environment().adapt(NodeLeases.class, leases));
        }
        ShardEndpoint endpoint =
                new ShardEndpoint(group, machine, threads.readers(), id == Catalog.GROUP ? new ServiceGate() : gate);
        return config.environment().adapt(ShardHost.class, new ShardHost(request, frames, group, own, endpoint));
    }

    /**
     * Returns how many log entries a new replica may replay to catch up. If the replica would need more, it fetches a
     * new checkpoint from the leader instead.
     *
     * <p>If the leader's last attempt to write a checkpoint failed, a new replica may replay any number of log entries.
     * The replica then needs no new checkpoint to catch up. A shard can thus be moved off a node whose disk is too full
     * for another checkpoint.
     */
    private static long replayLimit(ShardStateMachine machine, ShardCheckpoints own) {
        return own.lastWriteFailed()
                ? RaftCore.NO_REPLAY_LIMIT
                : Math.max(LEAST_REPLAY_LIMIT, machine.store().size() / KEYS_PER_REPLAYED_ENTRY);
    }

    /**
     * Returns the command that records in a group's log that acknowledged writes may have been lost. Returns an empty
     * result if the cluster version does not support the command.
     *
     * <p>A crash that loses acknowledged writes may also leave the catalog (the Raft group for cluster metadata)
     * without a leader. This method therefore reads the cluster version from the data directory, not from the catalog.
     */
    private Optional<byte[]> lossMarker(long wallMillis) {
        return ClusterFeature.LOSS_MARKERS.isIn(directory.requiredVersion())
                ? Optional.of(CommandCodec.encode(Envelope.of(new LossMarker(wallMillis))))
                : Optional.empty();
    }

    private RaftConfig raftConfig(String memberId, SplitOrigin origin, int replicasHere) {
        RaftConfig defaults = RaftConfig.of(memberId);
        long electionNanos = config.consensus().electionTimeout().toNanos();
        long heartbeatNanos = Math.max(10_000_000L, electionNanos / 10);
        return new RaftConfig(
                defaults.self(),
                electionNanos,
                heartbeatNanos,
                defaults.maxEntriesPerAppend(),
                BatchSize.upTo(defaults.maxBytesPerAppend()),
                defaults.maxInFlightAppends(),
                MemoryLimits.HERE.inFlightBytes(),
                defaults.maxUncommittedEntries(),
                MemoryLimits.HERE.uncommittedBytes(),
                // The size of the in-memory cache of recent log entries. If a follower needs older entries, the leader
                // reads them from disk.
                Math.max(LEAST_CACHE_BYTES, MemoryLimits.HERE.cachedBytes() / replicasHere),
                origin.preferredLeader().equals(config.name()) ? memberId : null,
                defaults.maxSmallAppendBytes());
    }

    /** Runs {@code work} with an executor that runs up to {@code tasks} tasks concurrently. */
    void inParallel(int tasks, Consumer<Executor> work) {
        ExecutorService pool = config.environment().newPool("elastickv-" + config.name() + "-recovery", tasks);
        try {
            work.accept(pool);
        } finally {
            pool.shutdown();
            Uninterruptibly.awaitEnd(pool, 1); // All tasks have finished, so the threads only need to exit.
        }
    }
}
