package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.WithheldCommits;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A replica's part in shipping the log to the meeting place (ADR 0087). The gate withholds commits during a cut and
 * until waiting entries are shipped. {@link ShippableLog} supplies the entries, and {@link UnshippedEntries} keeps them
 * in the log. Used only on the group's event loop, unless a method is documented as thread-safe.
 */
public final class ShippingGate {
    /** The node's shipping rules for all its replicas. The methods are called on event loops. */
    public interface Policy {
        /** The policy of a node whose log is not shipped. */
        Policy NONE = new Policy() {};

        default WaitMode mode() {
            return WaitMode.NEVER;
        }

        /** Returns whether the log is shipped, so that unshipped entries must be kept. */
        default boolean ships() {
            return false;
        }

        /** Returns a proposed configuration with the right value of {@code waits}, or nothing to refuse the change. */
        default Optional<Configuration> decideWaiting(Configuration now, Configuration next) {
            return Optional.of(next);
        }

        /** Passes an offer to the node that ships the log. The offer may be lost. */
        default void offer(Offer offer) {}
    }

    /**
     * A leader's request to ship its entries now.
     *
     * @param commands the commands that end with {@code last}, or none if the entries must be read from the log
     */
    public record Offer(int group, EntryId last, List<byte[]> commands) {}

    /**
     * The progress of a leader's log.
     *
     * @param committed the last entry that any replica may have committed. When the task of a {@link #hold} runs, the
     *     leader has applied that entry.
     * @param stored the last entry that may be shipped
     * @param members the configuration as of {@code stored}
     * @param voters the voters whose majority counts at present
     * @param waits whether the leader commits only shipped entries
     */
    public record Lead(EntryId committed, EntryId stored, Configuration members, List<String> voters, boolean waits) {}

    private final ReplicaGroup group;
    private final RaftCore core;
    private final WithheldCommits commits;
    private final ShippableLog log;
    private final UnshippedEntries unshipped;
    private Policy policy = Policy.NONE;
    private LongSupplier ownershipEpoch = () -> 0;
    private long seenEpoch;

    /** The first entry only begins a term. It never waits, because a base needs a snapshot with at least one entry. */
    private long restorableIndex = 1;

    private boolean holding;
    private long holdEndNanos;

    private @Nullable Runnable whenApplied;
    private volatile boolean waiting;
    private volatile boolean stopped;

    ShippingGate(ReplicaGroup group, RaftCore core, EntryReader entries, BooleanSupplier logIsIdle) {
        this.group = group;
        this.core = core;
        this.commits = core.withheldCommits();
        this.log = new ShippableLog(group.groupId(), core, entries, logIsIdle);
        this.unshipped = new UnshippedEntries(group.loop());
    }

    /**
     * Sets the policy. Must be called before the replica starts.
     *
     * @param epoch returns a number that changes whenever the state machine's slots change
     */
    public void follow(Policy chosen, LongSupplier epoch) {
        policy = chosen;
        ownershipEpoch = epoch;
        seenEpoch = epoch.getAsLong();
        commits.limitWith(this::limit);
        commits.decideWaitingWith(chosen::decideWaiting);
        commits.releaseOnlyIf(() -> !holds() && !waits());
    }

    private boolean holds() {
        holding = holding && group.loop().nowNanos() - holdEndNanos < 0;
        return holding;
    }

    private long limit(long storedIndex) {
        if (holds()) {
            return core.commitIndex();
        } else if (!waits()) {
            return storedIndex;
        }
        long limit = Math.min(storedIndex, Math.max(restorableIndex, core.commitIndex()));
        while (limit < storedIndex && commits.isNoop(limit + 1)) {
            limit++;
        }
        return limit;
    }

    /** Returns why this gate keeps the leader from committing any of the stored entries, or null if it does not. */
    @Nullable
    WaitCause waitCause() {
        if (limit(commits.storedIndex()) > core.commitIndex()) {
            return null;
        }
        // A cut does not involve the meeting place. It lasts until the slowest leader has answered.
        return waits() ? WaitCause.MEETING_PLACE : WaitCause.LEADER;
    }

    private boolean waits() {
        WaitMode mode = policy.mode();
        boolean waits =
                commits.anyConfigurationWaits() || (mode != WaitMode.NEVER && mode.appliesTo(commits.fewestVoters()));
        if (waits != waiting) {
            waiting = waits;
        }
        return waits;
    }

    /** Returns whether the group's entries wait, as far as this replica knows. Thread-safe. */
    public boolean isWaiting() {
        return waiting;
    }

    /** Returns whether the replica is running and leads its group. Thread-safe. */
    public boolean isLeading() {
        return !stopped && group.status().role() == Role.LEADER;
    }

    /**
     * Commits the entries that no longer wait, and offers the new entries. Called before the core's effects are carried
     * out.
     */
    void advance() {
        commits.retry();
        log.offerNewEntries(policy, waits());
    }

    /** Called after committed entries were applied. */
    void applied() {
        Runnable task = whenApplied;
        if (task != null && (stopped || core.appliedIndex() >= commits.exposedIndex())) {
            whenApplied = null;
            task.run();
        }
    }

    /**
     * Returns true once after the slots have changed, in which case the commit must be recorded in the log. Otherwise a
     * restarted replica could withhold the end of a merge until a new base is written, which needs an owner for every
     * slot.
     */
    boolean takeOwnershipChange() {
        long before = seenEpoch;
        seenEpoch = ownershipEpoch.getAsLong();
        return seenEpoch != before && policy.ships();
    }

    void stop() {
        stopped = true;
        applied();
    }

    /** Stops committing for a limited time. On a leader, runs the task once all committed entries are applied. */
    public void hold(long nanos, Runnable task) {
        if (core.role() != Role.LEADER) {
            task.run();
            return;
        }
        holding = true;
        holdEndNanos = group.loop().nowNanos() + nanos;
        whenApplied = task;
        applied();
    }

    /** Ends a {@link #hold}. */
    public void resume() {
        holding = false;
        retry();
    }

    private void retry() {
        if (commits.storedIndex() > core.commitIndex()) {
            group.guarded(commits::retry);
        }
    }

    /**
     * Records that the entries up to {@code last} are in the meeting place.
     *
     * @param restorable whether the meeting place also has a base for these entries
     */
    public void shipped(EntryId last, boolean restorable) {
        unshipped.shipped(last);
        if (restorable && last.index() > restorableIndex && log.contains(last)) {
            restorableIndex = last.index();
            retry();
        }
    }

    /** Returns whether the log may be compacted up to an index. */
    boolean allowsCompaction(long index, boolean pressing) {
        return !policy.ships() || unshipped.allowsCompaction(index, pressing);
    }

    /** Returns whether an urgent compaction is waiting for the shipper. Thread-safe. */
    public boolean delaysCompaction(long nowNanos) {
        return unshipped.delaysCompaction(nowNanos);
    }

    public long term() {
        return core.term();
    }

    /** Returns null unless this replica leads, and knows all entries that earlier leaders have committed. */
    public @Nullable Lead lead() {
        boolean waits = waits();
        long stored = log.finalIndex();
        return group.serves() && core.role() == Role.LEADER && core.termAt(stored) == core.term() && !core.stateLost()
                ? new Lead(
                        log.idOf(commits.exposedIndex()),
                        log.idOf(stored),
                        commits.configurationAt(stored),
                        commits.voters(),
                        waits)
                : null;
    }

    /** Returns the entries that may be shipped. Thread-safe. */
    public ShippableLog log() {
        return log;
    }
}
