package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.RaftMessage.MemoryLost;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.RecoverUpTo;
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
 * <p>A member that is still recovering lost log entries may already acknowledge new entries. Acknowledging would be
 * dangerous if the member had forgotten its term, because it could then help a deposed leader to commit entries.
 * However, only entries can be lost, never the stored term and vote, so the member still rejects the leaders of earlier
 * terms.
 *
 * <p>Catching up with the current leader restores every lost entry that matters. The leader has all committed entries,
 * and also all entries that it has sent to the member itself. If the leader lacks a lost entry, that entry is therefore
 * an uncommitted entry from an earlier term, which Raft is free to discard.
 *
 * <p>A group cannot elect a leader if too many members have lost the tails of their logs, because those members must
 * not vote. An operator can end this deadlock by <em>accepting data loss</em> on those members, which allows them to
 * vote anyway. Each such vote carries a warning, for example "I may have lost entries of term 4 or earlier" (see
 * {@link Ballot}).
 *
 * <p>If an operator forces the group to continue despite lost entries, the next leader's log overrules the logs of all
 * other members. An entry that conflicts with that log is given up, even if the entry was committed. The same applies
 * to an entry that a member has already compacted, and whose effect remains only in the member's checkpoint.
 *
 * <p>In standard Raft, committed entries are the same on all members. That guarantee ends when an operator accepts data
 * loss. A follower therefore compares even its committed entries with the leader's log. Until the entries are known to
 * match, the follower neither acknowledges them nor serves reads from them (see {@link Follower}).
 *
 * <p>A follower cannot compare its log with the leader's log if the leader sends only entries that the follower has
 * already compacted. To get newer entries, the follower sends a {@link MemoryLost} request, as it would after losing
 * entries. The leader then forgets the follower's position, and searches backward from the end of its own log for an
 * entry that both logs share. The search has no time limit, because a slow search proves nothing about the logs. Only
 * an entry of the leader that contradicts the follower's committed entries stops the follower's Raft core.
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

    private final CoreState s;
    private final Follower follower;

    private long context;
    private boolean asked;
    private boolean answered;
    private long recoverUpTo;
    private long askedAtNanos;
    private long matchedAtNanos;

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
    }

    /**
     * Records that this member's log has matched an append request, which shows that replication from the leader is
     * working. A member that has lost log entries keeps reporting the loss to the leader until replication works, so
     * each match postpones the next report.
     */
    void matched() {
        matchedAtNanos = s.nowNanos;
        recovered();
    }

    void onRecoverUpTo(RecoverUpTo m) {
        if (m.context() == context && !answered) {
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
        if (follower.verifiedIndex() > 0) {
            s.endAcceptedLoss();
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
        // Report the loss of entries again if no append request has matched for a while, even if the leader has
        // answered the first report. The report (MemoryLost) makes the leader forget which entries this member has
        // acknowledged. However, an acknowledgement from before the loss may be delayed and arrive after the report.
        // The leader then again skips the lost entries, and this member has to reject every append request.
        return answered
                ? matchedAtNanos + s.config.electionTimeoutNanos() / 2 - s.nowNanos
                : askedAtNanos + s.config.heartbeatIntervalNanos() - s.nowNanos;
    }
}
