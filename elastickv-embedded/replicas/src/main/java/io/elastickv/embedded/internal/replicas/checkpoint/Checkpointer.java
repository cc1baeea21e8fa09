package io.elastickv.embedded.internal.replicas.checkpoint;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.files.ReserveFile;
import io.elastickv.embedded.internal.memory.DiskBudget;
import io.elastickv.embedded.internal.node.base.CheckpointPolicy;
import io.elastickv.embedded.internal.node.base.DutyCycle;
import io.elastickv.embedded.internal.raft.CheckpointedReplica;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.contract.CheckpointCallback;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.checkpoint.SpaceReclaimer.Step;
import io.elastickv.embedded.internal.storage.checkpoint.CaptureFailedException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules the checkpoints of a node's groups, one at a time, so that the node's log stays bounded. It also compacts
 * each group's log as far as the group's checkpoints allow. Groups are chosen in this order:
 *
 * <ol>
 *   <li>if the disk has room for only one checkpoint of each group, a group that has more (see {@link DiskBudget});
 *   <li>a group for which a checkpoint was requested;
 *   <li>if the node's log is too large, a group whose entries keep the oldest log file from being freed;
 *   <li>among the remaining groups, the checkpointer chooses the group whose log has grown the most relative to the
 *       size of its state. A group can also be chosen at this stage if it needs a checkpoint only to free the disk
 *       space of deleted data (see {@link SpaceReclaimer}).
 * </ol>
 *
 * <p>A checkpoint that is merely due also waits for its {@linkplain CheckpointTurns turn} among the group's replicas.
 *
 * <p>{@link #poll} must be called about every 100 ms, by one thread at a time. Any thread may call {@link #request}.
 */
public final class Checkpointer {

    private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

    /** The minimum time between two checkpoints of the same group. */
    private static final long PAUSE_NANOS = 200_000_000L;

    /**
     * The urgency of a checkpoint whose only purpose is to free the disk space of deleted data. The most urgent
     * checkpoint is written first. For comparison, a routine checkpoint has an urgency of 1 when it becomes due, and
     * its urgency rises as the log grows. A routine checkpoint therefore goes first only if it is clearly overdue.
     */
    private static final double RECLAIM_URGENCY = 1.5;

    /** From this urgency on, a checkpoint does not wait for the checkpoints of the shard's other replicas. */
    private static final double OVERDUE_URGENCY = 1.75;

    private static final long MIN_DELETED_BYTES = 64 << 10;

    /** The number of consecutive failed checkpoints of a group, and the earliest time for its next checkpoint. */
    private static final class Attempts {
        int failures;
        long notBeforeNanos;

        /** The free space at the last failure. With clearly more space, the next attempt need not wait. */
        long freeBytes;
    }

    private final NodeLog log;
    private final Supplier<? extends Collection<? extends CheckpointedReplica>> groups;
    private final CheckpointPolicy policy;
    private final DutyCycle pace;
    private final Executor background;
    private final Runnable pollSoon;
    private final LongSupplier nanos;
    private final SpaceReclaimer reclaimer;
    private final Set<Integer> requested = ConcurrentHashMap.newKeySet();
    /** The groups in {@link #requested} whose checkpoint no caller is waiting for. */
    private final Set<Integer> unhurried = ConcurrentHashMap.newKeySet();

    @GuardedBy("this")
    private final Map<Integer, Attempts> attempts = new HashMap<>();

    @GuardedBy("this")
    private @Nullable CheckpointedReplica running;

    /** Whether a caller is waiting for the checkpoint that is being written. */
    private volatile boolean awaited;

    private volatile IntPredicate claimed = group -> false;
    private volatile @Nullable DiskKeeper disk;
    private volatile @Nullable CheckpointTurns turns;

    /** Whether the disk has room for only one checkpoint of each group. Only the polling thread uses the field. */
    private boolean keepsOne;

    @GuardedBy("this")
    private long freeBytes;

    private volatile boolean closed;

    /**
     * Creates a checkpointer.
     *
     * @param groups returns the node's current groups
     * @param pace throttles the writing of checkpoints; this class sets its pauses
     * @param background writes the checkpoints
     * @param pollSoon schedules an early call of {@link #poll}; may be run on any thread
     * @param nanos the monotonic clock
     */
    public Checkpointer(
            NodeLog log,
            Supplier<? extends Collection<? extends CheckpointedReplica>> groups,
            CheckpointPolicy policy,
            DutyCycle pace,
            Executor background,
            Runnable pollSoon,
            LongSupplier nanos) {
        this.log = log;
        this.groups = groups;
        this.policy = policy;
        this.pace = pace;
        this.background = background;
        this.pollSoon = pollSoon;
        this.nanos = nanos;
        this.reclaimer = new SpaceReclaimer(log, policy, nanos.getAsLong());
    }

    /**
     * Requests a new checkpoint of the group for a caller that is waiting. The checkpoint is written at full speed,
     * without the pauses that throttle routine checkpoints.
     */
    public void request(int groupId) {
        synchronized (this) {
            if (running != null && running.groupId() == groupId) {
                // A checkpoint of the group is already being written, so do not queue another. If the checkpoint in
                // progress turns out to be too old for the caller, the caller repeats its request.
                awaited = true;
                return;
            }
        }
        boolean hurried = unhurried.remove(groupId);
        if (requested.add(groupId) || hurried) {
            pollSoon.run();
        }
    }

    /**
     * Requests a new checkpoint of the group, like {@link #request}, but no caller is waiting for it. The writing is
     * therefore throttled with pauses, as for a routine checkpoint.
     */
    public void requestUnhurried(int groupId) {
        if (requested.add(groupId)) {
            unhurried.add(groupId);
        }
    }

    /** Returns whether a checkpoint of the group is requested or in progress. */
    public boolean isPending(int groupId) {
        if (requested.contains(groupId)) {
            return true;
        }
        synchronized (this) {
            return running != null && running.groupId() == groupId;
        }
    }

    /**
     * Prevents checkpoints of a group while {@code byOthers} reports that another component is using the group's state.
     */
    public void excludeWhile(IntPredicate byOthers) {
        claimed = byOthers;
    }

    /** Makes the log and the checkpoints follow the free space of the disk. */
    void fitTo(DiskKeeper keeper) {
        keeper.poll(groups.get(), false);
        disk = keeper;
    }

    /** Makes routine checkpoints wait for those of the other replicas. */
    void take(CheckpointTurns value) {
        turns = value;
    }

    /** Stops starting checkpoints. A checkpoint in progress may fail after this call. */
    public void close() {
        closed = true;
        pace.setPauses(0);
    }

    /**
     * Compacts the groups' logs. If no checkpoint is in progress, also starts the most urgent checkpoint that is due.
     */
    @SuppressWarnings("ReferenceEquality")
    public void poll() {
        if (closed) {
            return;
        }
        Map<Integer, CheckpointedReplica> sorted = new TreeMap<>();
        groups.get().forEach(group -> sorted.put(group.groupId(), group));
        reclaimer.update(sorted, nanos.getAsLong());
        DiskKeeper keeper = disk;
        DiskBudget budget = keeper == null ? null : keeper.poll(sorted.values(), isWriting());
        keepsOne = budget != null && budget.keepsOneCheckpoint();
        if (budget != null) {
            retryIfSpaceHasReturned(budget);
        }
        boolean tooLarge =
                (keeper != null && budget != null && (budget.isLogTooLarge() || keeper.awaitsShorterLog(budget)))
                        || logIsTooLarge(sorted.values());
        Set<Integer> pressing = tooLarge ? log.groupsPinning() : Set.of();
        for (CheckpointedReplica group : sorted.values()) {
            compact(group, pressing.contains(group.groupId()));
        }
        pace.setPauses(pauses(sorted.values(), pressing));
        CheckpointedReplica next;
        Step step = Step.CHECKPOINT;
        synchronized (this) {
            if (running != null
                    && sorted.get(running.groupId()) == running
                    && !running.status().failed()) {
                return;
            }
            CheckpointedReplica surplus = withSurplus(sorted.values(), pressing);
            next = surplus != null ? surplus : mostUrgent(sorted.values(), pressing);
            if (surplus == null && next != null && awaitsTurn(next, pressing)) {
                next = null;
            }
            setRunning(next);
            if (surplus != null) {
                step = Step.KEEP_ONLY_NEWEST;
            } else if (next != null) {
                step = step(next, pressing);
                awaited = requested.remove(next.groupId()) && !unhurried.remove(next.groupId());
            }
        }
        if (next != null) {
            if (keeper != null && (step == Step.CHECKPOINT || step == Step.INDEPENDENT_CHECKPOINT)) {
                keeper.makeRoomFor(next);
            }
            start(next, step);
        }
    }

    private boolean awaitsTurn(CheckpointedReplica group, Set<Integer> pressing) {
        CheckpointTurns shared = turns;
        ReplicaStatus status = group.status();
        double urgency = urgency(status, group.groupId(), pressing, requested.contains(group.groupId()));
        return shared != null
                && urgency < OVERDUE_URGENCY
                && reclaimingStep(group) == Step.NONE
                && !shared.tryTake(status.committedConfiguration().voters().stream()
                        .map(MemberId::node)
                        .toList());
    }

    @GuardedBy("this")
    private void setRunning(@Nullable CheckpointedReplica group) {
        running = group;
        CheckpointTurns shared = turns;
        if (shared != null) {
            shared.setWriting(group != null);
        }
    }

    private synchronized void retryIfSpaceHasReturned(DiskBudget budget) {
        freeBytes = Math.max(ReserveFile.LEAST_BYTES, budget.freeBytes());
        for (Attempts earlier : attempts.values()) {
            if (earlier.failures > 0 && freeBytes > 2 * earlier.freeBytes) {
                earlier.freeBytes = freeBytes;
                earlier.notBeforeNanos = nanos.getAsLong();
            }
        }
    }

    private synchronized boolean isWriting() {
        return running != null;
    }

    private boolean keepsOne(CheckpointedReplica group) {
        return keepsOne && !group.snapshots().isOnDisk();
    }

    /**
     * Returns a group whose older checkpoints or log must be deleted before the disk has room for the next checkpoint,
     * or null if there is no such group.
     */
    @GuardedBy("this")
    private @Nullable CheckpointedReplica withSurplus(Collection<CheckpointedReplica> all, Set<Integer> pressing) {
        for (CheckpointedReplica group : all) {
            ReplicaStatus status = group.status();
            List<Snapshot> kept = status.checkpoints();
            if (!keepsOne(group) || status.failed() || status.stateLost() || kept.isEmpty()) {
                continue;
            }
            Attempts earlier = attempts.get(group.groupId());
            boolean backsOff =
                    earlier != null && earlier.failures > 0 && nanos.getAsLong() - earlier.notBeforeNanos < 0;
            boolean holdsLog = pressing.contains(group.groupId())
                    && status.firstIndex() <= kept.get(0).index();
            if ((kept.size() > 1 || holdsLog)
                    && !group.isVerified(kept.get(0))
                    && !backsOff
                    && !claimed.test(group.groupId())) {
                return group;
            }
        }
        return null;
    }

    /**
     * Returns the step that releases the space of a group's deleted data. On a disk that has room for only one
     * checkpoint, even a small deletion is worth a checkpoint, because the node may be refusing writes.
     */
    private Step reclaimingStep(CheckpointedReplica group) {
        if (!keepsOne(group) || group.snapshots().areOutdated()) {
            return reclaimer.next(group);
        }
        ReplicaStatus status = group.status();
        if (status.failed() || status.stateLost() || status.checkpoints().isEmpty()) {
            return Step.NONE;
        }
        long live = group.snapshots().liveBytes();
        Snapshot newest = status.checkpoints().get(0);
        return newest.index() < status.appliedIndex() && newest.bytes() - live > Math.max(MIN_DELETED_BYTES, live / 64)
                ? Step.INDEPENDENT_CHECKPOINT
                : Step.NONE;
    }

    /**
     * Returns how strongly to throttle the writing of checkpoints, which would otherwise slow down the application. For
     * example, a result of 3 makes the writing thread pause for 30 ms after 10 ms of work. The more urgently any Raft
     * group on this node needs a checkpoint, the lower the result. If a caller is waiting for a checkpoint, the result
     * is 0 and the thread does not pause.
     */
    private int pauses(Collection<CheckpointedReplica> all, Set<Integer> pressing) {
        double most = awaited ? Double.MAX_VALUE : 0;
        for (CheckpointedReplica group : all) {
            int id = group.groupId();
            most = Math.max(
                    most, urgency(group.status(), id, pressing, requested.contains(id) && !unhurried.contains(id)));
        }
        return CheckpointPolicy.pauses(most);
    }

    /**
     * Returns whether the log that the node's Raft groups share is too large. Exceeding the configured limit is not
     * enough, because a group with a large state writes checkpoints rarely and therefore needs a long log. Each group
     * is entitled to an amount of log in proportion to the size of its state. The log is too large only if it also
     * exceeds the sum of these amounts.
     */
    private boolean logIsTooLarge(Collection<CheckpointedReplica> all) {
        long size = log.sizeBytes();
        if (size <= policy.logLimitBytes()) {
            return false;
        }
        long needed = 0;
        for (CheckpointedReplica group : all) {
            needed += (long) (policy.retained() * policy.stateRatio() * newestBytes(group.status()));
            if (group.snapshots().isOnDisk() && hasCoveredEntries(group.status())) {
                // A follower needs these entries. They are cheaper than a snapshot up to half the size of the state.
                needed += group.snapshots().liveBytes() / 2;
            }
        }
        return size > needed;
    }

    /** Returns whether the log has entries that even the oldest of several checkpoints includes. */
    private static boolean hasCoveredEntries(ReplicaStatus status) {
        int last = status.checkpoints().size() - 1;
        return last > 0 && status.checkpoints().get(last).index() >= status.firstIndex();
    }

    static long newestBytes(ReplicaStatus status) {
        return status.checkpoints().isEmpty() ? 0 : status.checkpoints().get(0).bytes();
    }

    private void compact(CheckpointedReplica group, boolean pressing) {
        ReplicaStatus status = group.status();
        if (status.failed() || status.checkpoints().isEmpty()) {
            return;
        }
        if (hasCoveredEntries(status) || pressing || reclaimer.isReclaiming(group.groupId())) {
            group.loop().executeUnlessEnded(() -> group.compact(pressing));
        }
    }

    @GuardedBy("this")
    private @Nullable CheckpointedReplica mostUrgent(Collection<CheckpointedReplica> all, Set<Integer> pressing) {
        long now = nanos.getAsLong();
        CheckpointedReplica best = null;
        double bestUrgency = 1;
        for (CheckpointedReplica group : all) {
            ReplicaStatus status = group.status();
            Attempts earlier = attempts.get(group.groupId());
            if ((earlier != null && now - earlier.notBeforeNanos < 0) || claimed.test(group.groupId())) {
                continue;
            }
            double urgency = urgency(status, group.groupId(), pressing, requested.contains(group.groupId()));
            if (reclaimingStep(group) != Step.NONE) {
                urgency = Math.max(urgency, RECLAIM_URGENCY);
            }
            if (urgency >= bestUrgency) {
                best = group;
                bestUrgency = urgency;
            }
        }
        return best;
    }

    /** Returns the urgency of a checkpoint of the group. A value of 1 or more means that a checkpoint is due. */
    private double urgency(ReplicaStatus status, int groupId, Set<Integer> pressing, boolean wanted) {
        if (status.failed() || status.stateLost() || status.appliedIndex() == 0) {
            return 0;
        }
        boolean nothingNew =
                !status.checkpoints().isEmpty() && status.checkpoints().get(0).index() >= status.appliedIndex();
        // An explicitly requested checkpoint is written even if no entry has been applied since the previous
        // checkpoint, because the previous checkpoint may be corrupt.
        if (nothingNew && !wanted) {
            return 0;
        }
        double outgrown = status.bytesSinceCheckpoint() / (double) policy.dueBytes(newestBytes(status));
        return (wanted ? 2e9 : 0) + (pressing.contains(groupId) ? 1e9 : 0) + outgrown;
    }

    /**
     * Returns the next step for the group that has been chosen. If a checkpoint is due, writing the checkpoint takes
     * priority over the steps that only free disk space.
     */
    private Step step(CheckpointedReplica group, Set<Integer> pressing) {
        Step step = reclaimingStep(group);
        int id = group.groupId();
        boolean due = urgency(group.status(), id, pressing, requested.contains(id)) >= 1;
        return due && step != Step.INDEPENDENT_CHECKPOINT ? Step.CHECKPOINT : step;
    }

    private void start(CheckpointedReplica group, Step step) {
        if (awaited) {
            pace.setPauses(0);
        }
        CheckpointCallback callback = new CheckpointCallback() {
            @Override
            public void saved(Snapshot snapshot) {
                group.compact(false);
                ended(group, null);
                pollSoon.run();
            }

            @Override
            public void failed(Throwable cause) {
                ended(group, cause);
            }
        };
        if (step == Step.INDEPENDENT_CHECKPOINT) {
            group.snapshots().shareNoFiles();
        }
        try {
            group.loop().execute(() -> {
                switch (step) {
                    case CHECKPOINT, INDEPENDENT_CHECKPOINT -> group.checkpoint(background, callback);
                    case KEEP_ONLY_NEWEST -> group.keepOnlyNewestCheckpoint(background, callback);
                    case APPEND_ENTRY -> appendEntry(group);
                    case NONE -> ended(group, null); // The group's status changed after the group was chosen.
                }
            });
        } catch (RejectedExecutionException e) {
            ended(group, e);
        }
    }

    /** Proposes a command that has no effect. If the proposal fails, a later poll repeats it. */
    private void appendEntry(CheckpointedReplica group) {
        group.propose(CommandCodec.encode(Envelope.of(new Command.AdvanceTime(0))), new ProposalCallback() {
            @Override
            public void applied(Object result) {
                pollSoon.run();
            }

            @Override
            public void notProposed(Refusal reason, @Nullable String leaderHint) {}

            @Override
            public void unknown() {}
        });
        // End this step without waiting for the proposed entry to be committed, so that the checkpoints of other groups
        // are not delayed.
        ended(group, null);
    }

    @SuppressWarnings("ReferenceEquality")
    private void ended(CheckpointedReplica group, @Nullable Throwable cause) {
        long delayNanos = PAUSE_NANOS;
        int failures = 0;
        synchronized (this) {
            if (running == group) {
                setRunning(null);
                awaited = false;
            }
            Attempts now = attempts.computeIfAbsent(group.groupId(), id -> new Attempts());
            if (cause == null) {
                now.failures = 0;
            } else {
                failures = ++now.failures;
                now.freeBytes = freeBytes;
                delayNanos = Backoff.SLOW.nanos(failures - 1);
            }
            now.notBeforeNanos = nanos.getAsLong() + delayNanos;
        }
        if (cause != null && !closed && !group.status().failed() && groups.get().contains(group)) {
            // The message of an abandoned checkpoint says everything, so a stack trace would only be noise.
            boolean abandoned = cause.getCause() instanceof CaptureFailedException;
            LOG.warn(
                    "{}: writing a checkpoint failed and is retried in {} s; the log grows until then: {}",
                    GroupName.of(group.groupId()),
                    delayNanos / 1_000_000_000L,
                    cause.getMessage() == null ? cause.toString() : cause.getMessage(),
                    failures == 1 && !abandoned ? cause : null);
        }
    }
}
