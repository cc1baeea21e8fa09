package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.backup.CheckpointedState;
import io.elastickv.embedded.internal.backup.ExportableShard;
import io.elastickv.embedded.internal.backup.MapExcerpt;
import io.elastickv.embedded.internal.placement.load.LoadReport;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.Map;

/**
 * A replica on this node, together with the replica's state. The node's services use this interface, so that they work
 * with every replication engine.
 */
public interface LocalShard {

    /** A replica counts as caught up if at most this many committed entries are not applied yet. */
    long CAUGHT_UP_ENTRIES = 1_000;

    /** Returns the endpoint through which commands and queries reach the replica. */
    ShardEndpoint endpoint();

    /** Returns the checkpoints of the replica's state. */
    ShardCheckpoints checkpoints();

    /**
     * Returns the number of committed log entries that each follower lacks, by the name of its node. The result is
     * empty unless this replica is the leader. Must be called on the event loop.
     */
    Map<String, Long> followerLags();

    /** Returns the replica. */
    default Replica group() {
        return endpoint().group();
    }

    /** Returns the state to which the replica applies its commands. */
    default ShardStateMachine stateMachine() {
        return endpoint().stateMachine();
    }

    /** Returns the event loop that runs the replica. */
    default EventLoop loop() {
        return group().loop();
    }

    default int groupId() {
        return group().groupId();
    }

    /** Returns whether this replica leads its group, according to its last published status. */
    default boolean isLeader() {
        return group().status().role() == Role.LEADER;
    }

    /**
     * Closes the current window of the replica's load meter, and returns the replica's part of a load report. Call this
     * method once per second, from one thread at a time.
     */
    default LoadReport.Replica measureLoad(long nowNanos) {
        ReplicaStatus status = group().status();
        boolean caughtUp = !status.failed()
                && !status.stateLost()
                && !status.memoryLost()
                && status.commitIndex() - status.appliedIndex() <= CAUGHT_UP_ENTRIES;
        boolean leads = status.role() == Role.LEADER;
        return new LoadReport.Replica(
                groupId(),
                status.term(),
                leads,
                caughtUp,
                stateMachine().size(),
                checkpoints().liveBytes(),
                stateMachine().meter().roll(nowNanos, leads));
    }

    /** Returns the operations that a backup needs. */
    default ExportableShard exportable() {
        ShardStateMachine machine = stateMachine();
        return new ExportableShard(
                group(),
                () -> machine.isCapturing() && !machine.usesDisk(),
                () -> new CheckpointedState(machine.beginExport(), machine.usesDisk()),
                prefix -> MapExcerpt.of(machine, prefix),
                () -> machine.system().intents.keysWithPendingExpiry(),
                () -> machine.system().leases.ephemeralKeys());
    }
}
