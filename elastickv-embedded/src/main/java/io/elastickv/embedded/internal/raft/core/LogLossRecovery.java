package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.RaftMessage.MemoryLost;
import io.elastickv.embedded.internal.raft.core.RaftMessage.RecoverUpTo;
import org.jspecify.annotations.Nullable;

/**
 * Recovers a member from a <em>log loss</em>, which the code also calls "lost memory". After a log loss, the tail of
 * the member's log may lack entries that the member has acknowledged, for example because they were never synced. The
 * member must not vote until it has recovered, because its vote could elect a candidate that lacks those entries too.
 *
 * <p>To recover lost entries, the member asks the leader for the leader's last index. The request carries a unique
 * number that the response repeats, so the member cannot mistake a response from before the loss for the current one.
 * If the leader changes, the member asks the new leader. The member has recovered once its log matches the leader's log
 * and is durable up to the reported index.
 *
 * <p>The member already acknowledges entries while it recovers. That is safe because a log loss never affects the
 * member's stored term and vote.
 *
 * <p>Catching up to the leader's last index restores every lost entry that matters. An entry that the member
 * acknowledged to the current leader is in that leader's log. An entry that the member acknowledged to an earlier
 * leader is either in the current leader's log too, or it will never be committed.
 *
 * <p>If so many members have lost the tails of their logs that no leader can be elected, an operator may accept data
 * loss on those members. They then vote without having recovered, and each vote reports the highest term from which the
 * voter may have lost entries (see {@link Ballot}).
 *
 * <p>After such an election, the group continues from the new leader's log. If another member has entries that conflict
 * with that log, those entries are treated as if they had never been committed. This holds even for entries that are
 * already part of the other member's checkpoint (its saved state), which may include entries that its log has lost.
 *
 * <p>If an operator has let the group continue after a data loss, even a member's committed entries may differ from the
 * leader's. A member therefore serves reads and acknowledges entries only up to the index at which its log is known to
 * match the leader's log (see {@link Follower}). If the member cannot verify the match from the leader's messages, it
 * tells the leader to discard the member's earlier acknowledgements (a {@link MemoryLost} request). The leader then
 * searches backward from the end of its log for an entry that both logs contain.
 *
 * <p>The member's Raft core stops if the member's log has no entry in common with the leader's log, or if the member
 * has committed an entry that differs from the leader's. After such a stop, the member may discard its data and fetch
 * the leader's state, but only if it may have lost the tail of its log or an operator has accepted data loss on it (see
 * {@link CoreState#contradicted}).
 */
final class LogLossRecovery {

    /**
     * The number of election timeouts for which this member waits to find an entry that its log has in common with a
     * new leader's log. If none is found in that time, the member's Raft core stops.
     *
     * <p>A member waits before it concludes that its log has no entry in common with the leader's log, for two reasons.
     * First, the leader needs time to search backward from the end of its log for a matching entry. Second, the leader
     * may have been deposed without knowing it, and the logs may differ only because this member holds a snapshot from
     * a later leader. A deposed leader takes up to one election timeout to step down.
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
     * Ends the recovery if, up to the last index that the leader reported, the local log is durable and is known to
     * match the leader's log.
     */
    void recovered() {
        if (isLost() && answered && follower.ackableIndex() >= recoverUpTo) {
            s.markRecovered();
        }
    }

    /**
     * Handles the installation of a snapshot. If this member is still recovering lost entries, it asks the leader again
     * how far it must catch up, because the snapshot may have changed the end of the log and its content.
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
        // A MemoryLost request makes the leader discard this member's earlier acknowledgements. However, an
        // acknowledgement sent before the member lost its entries may be delayed and arrive after the request. The
        // leader then believes that the member still has those entries, and sends appends that do not match the
        // member's log. The member therefore repeats the MemoryLost request if no append has matched for some time.
        return answered
                ? matchedAtNanos + s.config.electionTimeoutNanos() / 2 - s.nowNanos
                : askedAtNanos + s.config.heartbeatIntervalNanos() - s.nowNanos;
    }
}
