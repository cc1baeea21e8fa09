package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.Durability;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.GroupListener;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.StateMachine;
import io.elastickv.embedded.internal.raft.core.LeaseTimes;
import io.elastickv.embedded.internal.raft.core.RaftConfig;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.routing.MemoryLimits;
import io.elastickv.embedded.internal.routing.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.StorageException;
import io.elastickv.embedded.internal.storage.StorageOptions;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;

/** Puts the parts of a replica together. */
final class ShardHosts {

    private static final long LEAST_CACHE_BYTES = 64L << 10;

    /**
     * For how long a node may be bound by what it has promised before a restart, whatever its settings were then. A later version
     * must not promise anything for longer before all nodes know.
     */
    static final long LONGEST_LEASE_NANOS = 300_000_000L;

    private ShardHosts() {}

    /**
     * Checks that the storage works in this JVM.
     *
     * @throws IllegalStateException if not; the message has the flags to add
     */
    static void checkStorage(StorageEngine engine) {
        try {
            internal(engine).checkStart();
        } catch (StorageException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    private static io.elastickv.embedded.internal.storage.StorageEngine internal(StorageEngine engine) {
        return switch (engine) {
            case OFF_HEAP -> io.elastickv.embedded.internal.storage.StorageEngine.OFF_HEAP;
            case HEAP -> io.elastickv.embedded.internal.storage.StorageEngine.HEAP;
        };
    }

    static io.elastickv.embedded.internal.raft.log.Durability durability(Durability durability) {
        return switch (durability) {
            case FSYNC -> io.elastickv.embedded.internal.raft.log.Durability.FSYNC;
            case MEMORY -> io.elastickv.embedded.internal.raft.log.Durability.MEMORY;
        };
    }

    /** A machine as of the beginning of the shard's log. */
    static ShardStateMachine stateMachine(NodeConfig config, ShardBirth birth) {
        return ShardStateMachine.create(
                birth.shard(),
                birth.epoch(),
                SlotRanges.of(birth.slots()),
                internal(config.storage()),
                StorageOptions.DEFAULTS);
    }

    /** Puts a replica together from what was recovered of it. */
    static ShardHost assemble(
            NodeConfig config,
            ShardFactory.Request request,
            int replicasHere,
            EventLoop loop,
            NodeLog log,
            ClusterChannel channel,
            GroupListener listener,
            Executor readers,
            ShardStateMachine stateMachine,
            ShardCheckpoints checkpoints,
            ShardRecovery.Recovered recovered) {
        ShardBirth birth = request.birth();
        int id = birth.shard();
        GroupFrames frames = new GroupFrames(request.memberId());
        RaftCore core = new RaftCore(
                raftConfig(config, request.memberId(), birth, replicasHere),
                recovered.restored(),
                System.nanoTime(),
                config.wallMillis().getAsLong(),
                new SplittableRandom());
        ReplicaGroup group = new ReplicaGroup(
                id,
                request.memberId(),
                loop,
                core,
                log.group(id),
                (peer, groupId, message) ->
                        channel.sendGroup(frames.nodeOf(peer), groupId, frames.frame(peer, message)),
                new Applier(stateMachine),
                checkpoints,
                listener,
                birth.preferredLeader(),
                recovered.start());
        if (config.leaseReads()) {
            group.useLeases(System::nanoTime);
        }
        return new ShardHost(
                request, frames, group, stateMachine, checkpoints, new ShardEndpoint(group, stateMachine, readers));
    }

    private static RaftConfig raftConfig(NodeConfig config, String memberId, ShardBirth birth, int replicasHere) {
        RaftConfig defaults = RaftConfig.of(memberId);
        long electionNanos = config.electionTimeout().toNanos();
        long heartbeatNanos = Math.max(10_000_000L, electionNanos / 10);
        // Heartbeats renew it, even if one is lost; and nobody waits for long after a crash.
        LeaseTimes leases = config.leaseReads()
                ? new LeaseTimes(Math.min(3 * heartbeatNanos, LONGEST_LEASE_NANOS), LONGEST_LEASE_NANOS)
                : LeaseTimes.NONE;
        return new RaftConfig(
                defaults.self(),
                electionNanos,
                heartbeatNanos,
                defaults.maxEntriesPerAppend(),
                defaults.maxBytesPerAppend(),
                defaults.maxInFlightAppends(),
                MemoryLimits.HERE.inFlightBytes(),
                defaults.maxUncommittedEntries(),
                MemoryLimits.HERE.uncommittedBytes(),
                // Followers further behind are sent what the log has.
                Math.max(LEAST_CACHE_BYTES, MemoryLimits.HERE.cachedBytes() / replicasHere),
                birth.preferredLeader().equals(config.name()) ? memberId : null,
                leases);
    }

    private record Applier(ShardStateMachine machine) implements StateMachine {

        @Override
        public Object apply(long index, byte[] payload) {
            return machine.apply(index, payload);
        }

        @Override
        public void passOver(long index) {
            machine.passOver(index);
        }

        @Override
        public long timeMillis() {
            return machine.logTimeMillis();
        }
    }
}
