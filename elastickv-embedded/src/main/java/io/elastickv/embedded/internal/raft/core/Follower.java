package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.raft.core.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.RaftMessage.ReadIndexRequest;
import io.elastickv.embedded.internal.raft.core.RaftMessage.ReadIndexResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Implements the follower's side of log replication (Ongaro, 3.5). The follower stores the entries that the leader
 * sends, and acknowledges the entries once they are durable. The replication state in this class applies only to the
 * current leader, and is reset when the leader changes.
 */
final class Follower {

    private final CoreState s;

    private long verifiedIndex;
    private long leaderCommitIndex;
    private long leaderRound;
    private long ackedIndex;
    private long ackedRound;
    private boolean ackPending;
    private boolean unanswered;
    private long unansweredSinceNanos;
    private @Nullable AppendResponse rejection;
    private boolean inDoubt;
    private long leaseRequest;
    private long leaseMicros;
    private long grantedRequest;

    /**
     * Whether the log starts directly after a snapshot that this member received from another member. The value is true
     * only if the snapshot was installed since the last restart.
     */
    private boolean baseIsInstalled;

    Follower(CoreState state) {
        s = state;
    }

    void forgetLeader() {
        verifiedIndex = 0;
        // The old leader's commit index must not be used with a new leader. If an operator has forced the group to
        // continue despite lost data, the new leader may lack committed entries; see LogLossRecovery.
        leaderCommitIndex = 0;
        leaderRound = 0;
        ackedIndex = 0;
        ackedRound = 0;
        ackPending = false;
        unanswered = false;
        rejection = null;
        inDoubt = false;
        leaseRequest = 0;
        grantedRequest = 0;
    }

    /** Returns the index up to which this member's log is known to match the leader's log. */
    long verifiedIndex() {
        return verifiedIndex;
    }

    /**
     * Returns whether this member's committed entries are known to match the current leader's entries. The check covers
     * both the entries in the log and the entries in a snapshot. The member may serve reads from its state machine only
     * if the result is true.
     *
     * <p>Committed entries can differ between members if an operator has forced the group to continue despite lost
     * data.
     */
    boolean agrees() {
        return verifiedIndex >= s.commitIndex || s.rules.takesCommittedForAgreed();
    }

    /**
     * Returns whether this member's check of its committed entries against the leader's log has been inconclusive so
     * far. The check is needed because committed entries can differ after an operator has forced the group to continue
     * despite lost data. The check is inconclusive if the leader has sent only entries that this member has already
     * compacted, and so cannot compare.
     */
    boolean isInDoubt() {
        return inDoubt && !agrees();
    }

    /**
     * Returns the highest index that this member may acknowledge. The entries up to that index must be known to match
     * the current leader's log, and both the entries and the current term must be durable.
     */
    long ackableIndex() {
        return s.durableTerm < s.election.term() ? 0 : Math.min(verifiedIndex, s.log.durableIndex());
    }

    /** Schedules an acknowledgement if more verified entries have become durable. */
    void acknowledgeDurable() {
        if (ackableIndex() > ackedIndex) {
            ackPending = true;
            s.workPending = true;
        }
    }

    /**
     * Handles an append request from the current leader.
     *
     * @return whether the request confirmed that this member's log matches the leader's log
     */
    boolean append(AppendRequest m) {
        s.election.heardFromLeader(s.nowNanos);
        leaderRound = Math.max(leaderRound, m.round());
        if (m.leaseRequest() > leaseRequest) {
            leaseRequest = m.leaseRequest();
            leaseMicros = m.leaseMicros();
        }
        s.workPending = true;
        if (!verifyPrefix(m) || !storeEntries(m)) {
            return false;
        }
        long end = m.prevIndex() + m.entries().size();
        boolean seen = end >= s.log.firstIndex() - 1 || end <= verifiedIndex || s.rules.takesCommittedForAgreed();
        if (seen) {
            verifiedIndex = Math.max(verifiedIndex, end);
        } else {
            inDoubt = true; // This member has compacted all indexes in the request, so the logs cannot be compared.
        }
        leaderCommitIndex = Math.max(leaderCommitIndex, m.commitIndex());
        advanceCommit();
        // Normally, the response waits until the entries are durable. The response is sent earlier in four cases. (1)
        // The request is a heartbeat. (2) The leader needs its leadership confirmed for a read (ReadIndex). (3) The
        // disk is slow, and this member must show that it is alive. (4) This member has already compacted all indexes
        // in the request.
        if (m.entries().isEmpty()
                || ackableIndex() >= end
                || !seen
                || leaderRound > ackedRound
                || (unanswered && s.nowNanos - unansweredSinceNanos >= s.config.heartbeatIntervalNanos())) {
            ackPending = true;
        } else if (!unanswered) {
            unanswered = true;
            unansweredSinceNanos = s.nowNanos;
        }
        return seen;
    }

    /**
     * Checks that the local log matches the leader's log at {@code prevIndex}. A match at that index implies a match at
     * all earlier indexes (Ongaro, 3.5). This method prepares a rejection of the request in two cases:
     *
     * <ul>
     *   <li>The local log has no entry at {@code prevIndex} yet.
     *   <li>The local entry at {@code prevIndex} is uncommitted and differs from the leader's entry.
     * </ul>
     */
    private boolean verifyPrefix(AppendRequest m) {
        long known = s.log.termAt(m.prevIndex());
        if (known == m.prevTerm() || (known == RaftLog.NO_TERM && m.prevIndex() < s.log.firstIndex())) {
            return true; // If prevIndex is compacted, the request's entries are compared instead.
        }
        if (contradictsCommitted(m.prevIndex(), m.prevTerm(), known)) {
            return false;
        }
        long hint = s.log.lastIndexNotAbove(Math.min(m.prevIndex() - 1, s.log.lastIndex()), m.prevTerm());
        rejection = new AppendResponse(
                s.election.term(),
                leaderRound,
                false,
                ackableIndex(),
                0,
                m.prevIndex(),
                hint,
                Math.max(0, s.log.termAt(hint)));
        return false;
    }

    /**
     * Appends the entries that the local log lacks. Existing entries are truncated only from the first actual conflict
     * onward (Ongaro, figure 3.1).
     *
     * @return false if an installed snapshot from a later leader shows that the sender has been deposed
     */
    private boolean storeEntries(AppendRequest m) {
        List<LogEntry> entries = m.entries();
        long previousTerm = m.prevTerm();
        for (int i = 0; i < entries.size(); i++) {
            LogEntry entry = entries.get(i);
            long index = m.prevIndex() + 1 + i;
            if (entry.index() != index || entry.term() < previousTerm || entry.term() > m.term()) {
                throw s.broken("entry " + entry + " is not valid at index " + index + " after term " + previousTerm
                        + " in a message of term " + m.term());
            }
            previousTerm = entry.term();
            if (index <= s.log.lastIndex()) {
                long known = s.log.termAt(index);
                if (known == entry.term() || index < s.log.firstIndex() - 1) {
                    continue;
                }
                if (contradictsCommitted(index, entry.term(), known)) {
                    return false;
                }
                s.truncateFrom(index);
            }
            s.append(entry);
        }
        return true;
    }

    /**
     * Handles an append request that conflicts with the local entry at {@code index}, because the terms differ. If the
     * local entry is uncommitted, the conflict is normal in Raft, and this method returns false.
     *
     * <p>If an append request conflicts with a committed local entry, the Raft core normally stops with an exception.
     *
     * <p>A conflict with the last entry of a fetched snapshot normally does not stop the member. The snapshot may come
     * from a new leader, while the conflicting append request comes from an old leader that does not yet know of its
     * replacement. The member therefore ignores the request and sends no response. Only a member that is still
     * recovering lost log entries takes such a conflict seriously and stops.
     *
     * @return true if the request must be ignored, or false if the local entry is not committed
     */
    private boolean contradictsCommitted(long index, long term, long ownTerm) {
        if (index > s.commitIndex) {
            return false;
        }
        if (baseIsInstalled && index == s.log.firstIndex() - 1 && !s.loss.isLost()) {
            return true;
        }
        throw s.contradicted("the leader has term " + term + " at committed index " + index
                + ", but this member has term " + ownTerm);
    }

    /**
     * Adopts the leader's commit index, but only as far as the local log is known to match that leader's log (Ongaro,
     * figure 3.1).
     */
    private void advanceCommit() {
        long index = s.rules.committable(leaderCommitIndex, verifiedIndex, s.log.lastIndex());
        if (index > s.commitIndex) {
            s.setCommitIndex(index);
        } else {
            s.log.evict(s.commitIndex);
        }
    }

    /** Handles the leader's response to a ReadIndex request. */
    void onReadIndexResponse(ReadIndexResponse m) {
        if (!s.reads.isCurrentRequest(m.context()) || !agrees()) {
            return;
        }
        if (!m.accepted()) {
            s.reads.requestRefused(ReadFailure.LEADER_CHANGED, null, s.out);
        } else {
            s.reads.requestAnswered(m.index(), m.leaderWallMillis(), s.out);
            leaderCommitIndex = Math.max(leaderCommitIndex, m.index());
            advanceCommit();
        }
        s.workPending = true;
    }

    /**
     * Records that this member has compacted its log up to one of its own checkpoints. The log therefore no longer
     * starts right after a snapshot from another member. The difference matters to {@link #contradictsCommitted}, which
     * tolerates a leader's conflicting entry only at the last index of such a snapshot.
     */
    void compacted() {
        baseIsInstalled = false;
    }

    /**
     * Records that this member has installed a snapshot, and schedules an acknowledgement that tells the leader so. The
     * member assumes, without checking, that the snapshot matches the leader's log. No acknowledgement is scheduled if
     * no leader is known, or if this member is still recovering entries that it may have lost.
     *
     * <p>Acknowledging a snapshot is safe even if the acknowledgement goes to an outdated leader. Suppose that this
     * member still follows the old leader A, but the snapshot comes from the new leader B. A then wrongly concludes
     * that this member has A's entries up to the snapshot's index. A still cannot commit those entries, because a
     * majority has voted for B and rejects A's requests.
     */
    void snapshotInstalled(long index, boolean leaderKnown) {
        baseIsInstalled = true;
        rejection = null;
        if (leaderKnown && !s.loss.isLost()) {
            verifiedIndex = Math.max(index, Math.min(verifiedIndex, s.log.lastIndex()));
            ackPending = true;
        }
    }

    /**
     * Sends an acknowledgement to the first leader of a group that a shard split has created, without waiting for an
     * append request. All members of such a group start with the same log. This member therefore already knows that its
     * log matches the leader's log.
     */
    void greet(String leader) {
        long begin = s.log.lastIndex();
        s.out.sendAfterDurable(leader, new AppendResponse(s.election.term(), 0, true, begin, begin, 0, 0, 0));
    }

    /**
     * Grants the requested leader lease: this follower promises not to vote for another member for the duration of the
     * lease. The follower counts the duration from now. The leader counts the same duration from the earlier time when
     * it sent the request. The promise therefore ends after the lease ends.
     *
     * <p>Before granting a lease, the follower waits until the current term is on disk. Grants are not stored, so a
     * restarted follower relies on the stored term to tell whether it may have granted a lease.
     */
    private void grantLease(String leader) {
        if (s.clockRead
                && leaseRequest > grantedRequest
                && leaseMicros <= s.config.leases().longestNanos() / 1_000
                && s.durableTerm >= s.election.term()) {
            s.promise.give(leader, s.election.term(), s.readNanos + leaseMicros * 1_000);
            grantedRequest = leaseRequest;
        }
    }

    void buildMessages(String leader) {
        if (rejection != null) {
            if (rejection.rejectedIndex() > verifiedIndex) {
                s.out.send(leader, rejection);
            } // A rejection that is not sent is obsolete: a later request has already supplied the missing entries.
            rejection = null;
        }
        if (ackPending) {
            ackPending = false;
            ackedIndex = ackableIndex();
            ackedRound = leaderRound;
            unanswered = false;
            grantLease(leader);
            s.out.send(
                    leader,
                    new AppendResponse(
                            s.election.term(), leaderRound, true, ackedIndex, verifiedIndex, 0, 0, 0, grantedRequest));
        }
        if (agrees()) {
            ReadIndexRequest request = s.reads.nextRequest(s.election.term(), s.nowNanos);
            if (request != null) {
                s.out.send(leader, request);
            }
        } else {
            s.reads.holdRequest(s.nowNanos);
        }
    }
}
