package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.RaftMessage.MemoryLost;
import io.elastickv.embedded.internal.raft.core.RaftMessage.RecoverUpTo;
import org.jspecify.annotations.Nullable;

/**
 * Recovers a member from a <em>log loss</em>, which the code also calls "lost memory". In a log loss, entries that the
 * member has acknowledged may be missing from the end of its log. For example, the entries may never have been synced
 * to disk.
 *
 * <p>A member that may have lost acknowledged entries must not vote until the entries are recovered. By voting earlier,
 * the member could help to elect a candidate that lacks the same entries.
 *
 * <p>To recover lost entries, the member asks the leader for the leader's last log index. If the leader changes, the
 * member asks the new leader. The recovery is complete once the member's log is durable and matches the leader's log up
 * to the reported index.
 *
 * <p>Each recovery request carries a unique number, which the leader repeats in its response. The member therefore
 * cannot mistake a response from before the loss for the response to its current request.
 *
 * <p>A member that is still recovering lost log entries already acknowledges the entries that it receives.
 * Acknowledging is safe, because losing log entries never affects the member's stored term and vote.
 *
 * <p>By catching up to the current leader's last index, a member regains every lost entry that matters. If the member
 * acknowledged the lost entry to the current leader, the entry is in the current leader's log. If the member
 * acknowledged the entry to an earlier leader, the current leader may lack the entry, but then the entry will never be
 * committed.
 *
 * <p>So many members may lose the tails of their logs that no leader can be elected. An operator can then accept data
 * loss on those members, which lets the members vote without recovering first. Each vote reports the highest term from
 * which the voter may have lost entries (see {@link Ballot}).
 *
 * <p>After an operator has accepted data loss and a leader is elected, the group continues from the new leader's log.
 * Entries on other members that conflict with the leader's log are treated as if they had never been committed. The
 * rule applies even to entries in a member's checkpoint (its saved state). A checkpoint may include entries that the
 * member's log has lost.
 *
 * <p>If an operator has let the group continue after a data loss, even a member's committed entries may differ from the
 * leader's entries. A member therefore first verifies how far its log matches the leader's log. The member serves reads
 * and acknowledges entries only up to the verified index (see {@link Follower}).
 *
 * <p>Sometimes the leader's messages do not let a member verify that the two logs match. The member then sends a
 * {@link MemoryLost} request, which makes the leader discard the member's earlier acknowledgements. The leader then
 * searches backward from the end of its log for an entry that both logs contain.
 *
 * <p>A member's Raft core stops in two cases:
 *
 * <ul>
 *   <li>The member's log has no entry in common with the leader's log.
 *   <li>The member has committed an entry that differs from the leader's entry.
 * </ul>
 *
 * <p>After a stop caused by a conflict with the leader's log, a member may have to keep its data. Discarding the data
 * and fetching the leader's state is allowed only in two cases (see {@link CoreState#contradicted}):
 *
 * <ul>
 *   <li>The member may have lost the tail of its log.
 *   <li>An operator has accepted data loss on the member.
 * </ul>
 */
final class LogLossRecovery {

    /**
     * How long this member searches for an entry that both its own log and a new leader's log contain, in election
     * timeouts. If no common entry is found in that time, the member's Raft core stops.
     *
     * <p>A member does not conclude immediately that its log has no entry in common with the leader's log. The member
     * waits for two reasons:
     *
     * <ul>
     *   <li>The leader needs time to search backward from the end of its log for a matching entry.
     *   <li>The leader may already have been replaced without knowing it. The logs may then differ only because this
     *       member holds a snapshot from the newer leader. A replaced leader takes up to one election timeout to step
     *       down.
     * </ul>
     */
    private static final int VERIFICATION_TIMEOUTS = 3;

    private final CoreState s;
    private final Follower follower;

    private long context;
    private boolean asked;
    private boolean answered;
    private long recoverUpTo;
    private long askedAtNanos;
    private long matchedAtNanos;
    /** The time at which this member first learned of the current leader. */
    private long leaderSinceNanos;

    /**
     * Creates the recovery state when the member starts.
     *
     * @param firstContext a random initial request number; see {@link MemoryLost}
     */
    LogLossRecovery(CoreState state, Follower follower, long firstContext) {
        s = state;
        this.follower = follower;
        context = firstContext;
    }

    boolean isLost() {
        return s.loss.isLost();
    }

    void forgetLeader() {
        asked = false;
        answered = false;
        leaderSinceNanos = s.nowNanos;
    }

    /** Records that an append request matched the local log, so the leader knows this member's actual position. */
    void matched() {
        matchedAtNanos = s.nowNanos;
        recovered();
    }

    void onRecoverUpTo(RecoverUpTo m) {
        if (m.context() != context) {
            return;
        }
        if (follower.isInDoubt()
                && s.nowNanos - leaderSinceNanos > VERIFICATION_TIMEOUTS * s.config.electionTimeoutNanos()) {
            throw s.contradicted("the log of the leader, which ends at " + m.lastIndex()
                    + ", has no entry in common with the log of this member, which begins at " + s.log.firstIndex());
        }
        if (!answered) {
            answered = true;
            recoverUpTo = m.lastIndex();
            recovered();
        }
    }

    /**
     * Ends the recovery of lost entries if this member has caught up to the last index that the leader reported. Up to
     * that index, the local log must be durable and must be known to match the leader's log.
     */
    void recovered() {
        if (isLost() && answered && follower.ackableIndex() >= recoverUpTo) {
            s.markRecovered();
        }
    }

    /**
     * Handles the installation of a snapshot, which may have changed both the content and the end of the log. If this
     * member is still recovering lost entries, the member therefore asks the leader again for the index to catch up to.
     */
    void snapshotInstalled() {
        recovered();
        if (isLost()) {
            asked = false;
            answered = false;
            context++; // A response that is still in flight refers to the previous log.
        }
    }

    void build(String leader) {
        if (dueInNanos(leader) <= 0) {
            asked = true;
            askedAtNanos = s.nowNanos;
            matchedAtNanos = s.nowNanos;
            context++;
            s.out.send(leader, new MemoryLost(s.election.term(), context));
        }
    }

    /**
     * Returns the nanoseconds until this member must send its next {@link MemoryLost} request to the leader. The result
     * is zero or negative if a request is due now, and {@link Long#MAX_VALUE} if no request is needed.
     */
    long dueInNanos(@Nullable String leader) {
        if (leader == null || !(isLost() || follower.isInDoubt())) {
            return Long.MAX_VALUE;
        }
        if (!asked) {
            return 0;
        }
        // Repeat the MemoryLost request if no append request has matched the local log for some time. The first request
        // made the leader discard this member's earlier acknowledgements. However, a delayed acknowledgement from
        // before the loss may have reached the leader afterwards. The leader then wrongly believes that this member
        // still has the lost entries, and its append requests keep failing to match.
        return answered
                ? matchedAtNanos + s.config.electionTimeoutNanos() / 2 - s.nowNanos
                : askedAtNanos + s.config.heartbeatIntervalNanos() - s.nowNanos;
    }
}
