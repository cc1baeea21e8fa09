package io.elastickv.embedded.internal.node.checkpoint;

import io.elastickv.embedded.internal.node.base.CheckpointPolicy;
import io.elastickv.embedded.internal.raft.CheckpointedReplica;
import io.elastickv.embedded.internal.raft.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides how a node releases the disk space of data that has been deleted (ADR 0040). The {@link Checkpointer} carries
 * out the steps.
 *
 * <p>Reclaiming starts for a replica in two cases: its data has shrunk ({@link ShrinkDetector}), or its entries keep
 * the node's shared log from shrinking although that log is too large and hardly written ({@link IdleLogDetector}). The
 * replica's applied index at that moment is called its <em>target</em>. Reclaiming ends when the replica has deleted
 * all checkpoints before the target and all log entries up to the target.
 *
 * <p>A replica normally keeps two checkpoints and the log after the older one, in case the newer one is damaged.
 * Reclaiming deletes the old checkpoints, so it would have to write two new ones. Two checkpoints need different log
 * indexes, but the log of an idle replica does not advance.
 *
 * <p>If its group has other voters, an idle replica keeps only one checkpoint, because it can fetch a snapshot if that
 * checkpoint is damaged. If the idle replica is the only voter, it advances its log with an entry that has no effect,
 * and then writes a second checkpoint.
 *
 * <p>This class is not thread-safe.
 */
final class SpaceReclaimer {

    /** The next thing to do for a replica. */
    enum Step {
        NONE,
        /** Write a checkpoint. */
        CHECKPOINT,
        /** Write a checkpoint that shares no file with the previous one, so that either can replace the other. */
        INDEPENDENT_CHECKPOINT,
        /** Append an entry that has no effect, so that another checkpoint can be written. */
        APPEND_ENTRY,
        /** Verify the newest checkpoint, and then discard the older checkpoints and the log. */
        KEEP_ONLY_NEWEST
    }

    /** Deleting less than {@link CheckpointPolicy#minimumBytes} divided by this number is not worth a checkpoint. */
    private static final int MINIMUM_SHRINKAGE_DIVISOR = 32;

    private static final class Replica {
        final CheckpointedReplica group;
        final ShrinkDetector detector;

        /** The index of the newest checkpoint that has been seen. */
        long newestIndex;

        /** The target, or 0 if no space is being reclaimed. */
        long target;

        Replica(CheckpointedReplica group, long minimumShrinkageBytes) {
            this.group = group;
            detector = new ShrinkDetector(minimumShrinkageBytes);
        }
    }

    private final NodeLog log;
    private final CheckpointPolicy policy;
    private final IdleLogDetector idleLog;
    private final Map<Integer, Replica> replicas = new HashMap<>();

    SpaceReclaimer(NodeLog log, CheckpointPolicy policy, long nowNanos) {
        this.log = log;
        this.policy = policy;
        idleLog = new IdleLogDetector(nowNanos);
    }

    /** Measures the replicas and the log, and starts or ends the reclaiming of space. */
    void update(Map<Integer, CheckpointedReplica> groups, long nowNanos) {
        replicas.entrySet().removeIf(known -> groups.get(known.getKey()) != known.getValue().group);
        long totalBytes = 0;
        boolean begun = false;
        for (CheckpointedReplica group : groups.values()) {
            Replica replica = replicas.computeIfAbsent(
                    group.groupId(), id -> new Replica(group, policy.minimumBytes() / MINIMUM_SHRINKAGE_DIVISOR));
            if (group.status().failed()) {
                continue;
            }
            long liveBytes = group.snapshots().liveBytes();
            totalBytes += liveBytes;
            ReplicaStatus status = group.status();
            noteCheckpoints(replica, status.checkpoints());
            if (replica.target > 0 && isReclaimed(status, replica.target)) {
                replica.target = 0;
            }
            if (replica.detector.observe(nowNanos, liveBytes) || (replica.target == 0 && pinsLog(group, status))) {
                replica.target = status.appliedIndex();
                begun = true;
            }
        }
        if (begun) {
            replicas.values().forEach(SpaceReclaimer::requireFallback);
        }
        long justifiedBytes = Math.max(policy.minimumBytes() + log.smallestDiskBytes(), (long)
                (policy.retained() * policy.stateRatio() * totalBytes));
        if (idleLog.observe(nowNanos, log.stats().bytes(), log.diskBytes(), justifiedBytes)) {
            log.shrink();
        }
    }

    /**
     * Informs the detector of checkpoints whose data it may not have measured, because they were written before a
     * restart or fetched from another replica.
     */
    private static void noteCheckpoints(Replica replica, List<Snapshot> kept) {
        if (kept.isEmpty() || kept.get(0).index() == replica.newestIndex) {
            return;
        }
        if (replica.target == 0 && (replica.newestIndex == 0 || kept.size() == 1)) {
            kept.forEach(checkpoint -> replica.detector.hadSize(checkpoint.bytes()));
        }
        replica.newestIndex = kept.get(0).index();
    }

    /** Returns whether the replica has applied entries in the files that the log is trying to free. */
    private boolean pinsLog(CheckpointedReplica group, ReplicaStatus status) {
        // If the two first indexes differ, a compaction is being written, which may already free the files.
        return log.delaysShrinking(group.groupId())
                && status.firstIndex() == log.group(group.groupId()).firstIndex()
                && status.firstIndex() <= status.appliedIndex();
    }

    /**
     * Schedules a second checkpoint if the replica is its group's only voter, has one checkpoint, and has no log
     * entries before that checkpoint. A shard that a split has just created is in this state. If its checkpoint were
     * damaged, it could be rebuilt only from the log of the shard that was split, and that log may soon be discarded.
     */
    private static void requireFallback(Replica replica) {
        ReplicaStatus status = replica.group.status();
        if (replica.target == 0 && isOnlyVoter(status) && status.checkpoints().size() < 2 && status.firstIndex() > 1) {
            replica.target = status.appliedIndex();
        }
    }

    private static boolean isOnlyVoter(ReplicaStatus status) {
        // If the leader of a group with one voter is not known yet, this replica may be that voter.
        return status.committedConfiguration().voters().size() <= 1
                && (status.role() == Role.LEADER || status.leader() == null);
    }

    private static boolean isReclaimed(ReplicaStatus status, long target) {
        return status.firstIndex() > target && hasCheckpointsFrom(status, target);
    }

    private static boolean hasCheckpointsFrom(ReplicaStatus status, long target) {
        List<Snapshot> kept = status.checkpoints();
        return kept.size() >= (isOnlyVoter(status) ? 2 : 1)
                && kept.get(kept.size() - 1).index() >= target;
    }

    /** Returns whether space of the group is being reclaimed. */
    boolean isReclaiming(int groupId) {
        Replica replica = replicas.get(groupId);
        return replica != null && replica.target > 0;
    }

    /** Returns the next step for a group that was passed to the latest {@link #update}. */
    Step next(CheckpointedReplica group) {
        Replica replica = replicas.get(group.groupId());
        ReplicaStatus status = group.status();
        if (replica == null || replica.target == 0 || status.failed() || status.stateLost()) {
            return Step.NONE;
        }
        List<Snapshot> kept = status.checkpoints();
        if (kept.isEmpty() || kept.get(0).index() < replica.target) {
            // The previous checkpoint becomes an only voter's last fallback, because the log before it is discarded.
            return isOnlyVoter(status) ? Step.INDEPENDENT_CHECKPOINT : Step.CHECKPOINT;
        }
        if (group.snapshots().pinnedIndex() < replica.target) {
            return Step.NONE; // Another node is fetching an old checkpoint, whose files cannot be deleted yet.
        }
        if (hasCheckpointsFrom(status, replica.target)
                && (kept.size() > 1 || group.isVerified(kept.get(0)) || status.firstIndex() > replica.target)) {
            return Step.NONE; // Only the compaction of the log is left, which may have to wait for a follower.
        }
        boolean idle = kept.get(0).index() >= status.appliedIndex();
        if (!isOnlyVoter(status)) {
            return idle ? Step.KEEP_ONLY_NEWEST : Step.CHECKPOINT;
        }
        return idle ? Step.APPEND_ENTRY : Step.INDEPENDENT_CHECKPOINT;
    }
}
