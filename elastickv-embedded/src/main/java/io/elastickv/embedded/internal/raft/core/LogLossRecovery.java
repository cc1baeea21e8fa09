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
 * <p>A member acknowledges the entries that it receives even before its recovery is complete. Acknowledging is safe,
 * because a log loss never affects the member's stored term and vote. The member therefore still rejects entries from
 * the leaders of earlier terms.
 *
 * <p>A member recovers its lost log entries by catching up with the current leader. The leader still has every entry
 * that the member acknowledged to this leader. A lost entry from an earlier term may be missing from the leader's log.
 * Such an entry will never be committed, so its loss does no harm.
 *
 * <p>If too many members lose the tails of their logs, too few voters remain to elect a leader. An operator can then
 * accept data loss on the affected members, which lets them vote without recovering first. Each vote reports the
 * highest term from which the voter may have lost entries (see {@link Ballot}).
 *
 * <p>After an operator has accepted data loss, the next leader's log decides which entries exist. An entry that
 * conflicts with the leader's log is treated as if it had never been committed. It does not matter whether a member
 * holds the entry in its log or only in a checkpoint.
 *
 * <p>In standard Raft, committed entries are the same on all members. That guarantee ends when an operator accepts data
 * loss. A follower therefore compares even its committed entries with the leader's log. Until the entries are known to
 * match, the follower neither acknowledges them nor serves reads from them (see {@link Follower}).
 *
 * <p>A follower compares the entries that the leader sends with its own log. If the follower has already compacted all
 * those entries, no comparison is possible. The follower then asks for newer entries with a {@link MemoryLost} request.
 * The leader forgets the follower's position, and searches again for an entry that both logs share. The search starts
 * at the end of the leader's log.
 *
 * <p>Comparing a member's log with the leader's log stops the member's Raft core in two cases:
 *
 * <ul>
 *   <li>The member's log has no entry in common with the leader's log.
 *   <li>The member has committed an entry that differs from the leader's entry.
 * </ul>
 *
 * <p>A member whose log conflicts with the leader's log stops, and normally keeps its data. In two cases, the member
 * may instead discard its data and copy the leader's (see {@link CoreState#contradicted}):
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
     *   <li>The leader that this member follows may already have been replaced without knowing it. If this member has
     *       installed a snapshot from the new leader, the member may have no entry in common with the old leader.
     *       Waiting resolves this case, because the old leader steps down within one election timeout.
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

    /**
     * Records that an append request matched the local log. The leader evidently knows which entries this member has,
     * so the member can postpone reporting its loss again.
     */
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
        // A MemoryLost request makes the leader forget this member's acknowledgements. However, an old acknowledgement
        // may be delayed and arrive after the request. The leader then believes again that this member has the lost
        // entries, and its append requests never match. Therefore repeat even an answered request if no append request
        // has matched for some time.
        return answered
                ? matchedAtNanos + s.config.electionTimeoutNanos() / 2 - s.nowNanos
                : askedAtNanos + s.config.heartbeatIntervalNanos() - s.nowNanos;
    }
}
