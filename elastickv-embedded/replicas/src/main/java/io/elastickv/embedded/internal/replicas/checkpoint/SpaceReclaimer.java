package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.node.base.CheckpointPolicy;
import io.elastickv.embedded.internal.raft.CheckpointedReplica;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides how a node releases the disk space of data that has been deleted (ADR 0008). The {@link Checkpointer} carries
 * out the steps.
 *
 * <p>A replica starts to reclaim disk space in three cases:
 *
 * <ul>
 *   <li>The checkpoints have the format of another storage, or keep files that a database has compacted.
 *   <li>The replica's data has shrunk ({@link ShrinkDetector}).
 *   <li>The node's shared log is too large and nearly idle ({@link IdleLogDetector}), and this replica's entries keep
 *       the log from shrinking.
 * </ul>
 *
 * <p>A replica reclaims disk space up to a fixed log index, called the <em>target</em>. The target is the last entry
 * that the replica had applied when it started reclaiming. For example, with target 500, the replica is finished once
 * it has deleted its log up to entry 500 and all checkpoints from before that entry.
 *
 * <p>A replica normally keeps two checkpoints and the log after the older one, in case the newer one is damaged. Both
 * checkpoints may contain deleted data, so freeing the space takes two new checkpoints.
 *
 * <p>A replica that receives no writes cannot write two new checkpoints in a row. A checkpoint is identified by the
 * index of the last applied log entry. Without writes, that index stays the same, so the second checkpoint would be the
 * same as the first.
 *
 * <p>How an idle replica frees disk space depends on its Raft group:
 *
 * <ul>
 *   <li>If the group has other voters, the replica keeps only one checkpoint. Should that checkpoint be damaged, the
 *       replica can fetch a snapshot from another voter.
 *   <li>If the replica is the only voter, it keeps two checkpoints in case one is damaged. The checkpoints need
 *       different log indexes. The replica therefore appends an entry that has no effect before writing the second
 *       checkpoint.
 * </ul>
 *
 * <p>This class is not thread-safe.
 */
final class SpaceReclaimer {

    /** The next thing to do for a replica. */
    enum Step {
        NONE,
        /** Write a checkpoint. */
        CHECKPOINT,
        /**
         * Write a checkpoint that shares no file with the previous checkpoint, so that one damaged file cannot ruin
         * both.
         */
        INDEPENDENT_CHECKPOINT,
        /** Append an entry that has no effect, so that another checkpoint can be written. */
        APPEND_ENTRY,
        /** Verify the newest checkpoint, and then discard the older checkpoints and the log. */
        KEEP_ONLY_NEWEST
    }

    /**
     * A small deletion is not worth a checkpoint to free disk space. The deleted data must exceed 1/32 of
     * {@link CheckpointPolicy#minimumBytes}.
     */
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
    @SuppressWarnings("ReferenceEquality")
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
            totalBytes += group.snapshots().isOnDisk() ? 0 : liveBytes;
            ReplicaStatus status = group.status();
            noteCheckpoints(replica, status.checkpoints());
            if (replica.target > 0 && isReclaimed(status, replica.target)) {
                replica.target = 0;
            }
            if (replica.detector.observe(nowNanos, liveBytes)
                    || group.snapshots().areOutdated()
                    || (replica.target == 0 && pinsLog(group, status))) {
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
     * Reports the sizes of the replica's checkpoints to the {@link ShrinkDetector}, which notices deletions by
     * comparing the data's current size with its largest known size. The detector may have missed that largest size,
     * because a checkpoint can date from before a restart or come from another replica. For example, if a restarted
     * replica has 1 GB of data and a checkpoint of 10 GB, only the checkpoint reveals that disk space can be freed.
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

    /**
     * Returns whether this replica keeps the node's shared log from shrinking. That is the case if the log files that
     * should be freed still contain entries that the replica has already applied.
     */
    private boolean pinsLog(CheckpointedReplica group, ReplicaStatus status) {
        // Return false while a log compaction is still being written to disk, because that compaction may be enough to
        // free the old log files. To detect this case, compare the replica's first log index as reported by its status
        // and by the shared log. The two values differ until the compaction is on disk.
        return log.delaysShrinking(group.groupId())
                && status.firstIndex() == log.group(group.groupId()).firstIndex()
                && status.firstIndex() <= status.appliedIndex();
    }

    /**
     * Schedules a second checkpoint as a fallback, if damage to the replica's only checkpoint would be unrecoverable.
     * That is the case if the replica is the only voter of its group and has no log entries from before the checkpoint.
     *
     * <p>For example, a shard that a split has just created depends on a single checkpoint. The shard's own log has no
     * earlier entries from which the data could be rebuilt. If the checkpoint is damaged, only the log of the original
     * shard can restore the data, and that log may soon be discarded.
     */
    private static void requireFallback(Replica replica) {
        ReplicaStatus status = replica.group.status();
        if (replica.target == 0 && isOnlyVoter(status) && status.checkpoints().size() < 2 && status.firstIndex() > 1) {
            replica.target = status.appliedIndex();
        }
    }

    private static boolean isOnlyVoter(ReplicaStatus status) {
        // The group has one voter. If no leader is known yet, assume that this replica is the voter.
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
        if (kept.isEmpty()
                || kept.get(0).index() < replica.target
                || group.snapshots().areOutdated()) {
            // Successive checkpoints can share files, so one damaged file could ruin both. A group's only voter cannot
            // take that risk. It has no other replica to recover from, and it is about to discard the old log entries
            // from which it could rebuild the data. It therefore writes a checkpoint that shares no file with the
            // previous one.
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
