package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.RaftMessage.Quiesce;

/**
 * Tracks whether a group is quiescent. A quiescent group has been idle for so long that its heartbeats and election
 * timers are suspended (ADR 0024). The node's failure detector monitors the peers instead, once for all groups.
 * Quiescence affects only timing and never safety.
 */
final class Quiescence {

    /**
     * The number of election timeouts after which the leader of an idle group repeats its announcement that heartbeats
     * are suspended. The repetition shows the followers that the leader is still running. They cannot rely on the
     * failure detector for this, because it notices only the failure of a whole node, and the leader's replica can stop
     * while its node keeps running.
     */
    static final int RENEWAL_TIMEOUTS = 5;

    /**
     * The number of election timeouts for which a follower of an idle group waits for the leader to repeat its
     * announcement that heartbeats are suspended. After this time, the follower resumes its election timer.
     */
    static final int RENEWAL_WAIT_TIMEOUTS = RENEWAL_TIMEOUTS + 2;

    private final CoreState s;
    private boolean allowed;
    private boolean quiescent;
    private long untilNanos;
    private long usedNanos;

    Quiescence(CoreState state) {
        s = state;
        usedNanos = s.nowNanos;
    }

    void allow() {
        allowed = true;
    }

    boolean isQuiescent() {
        return quiescent;
    }

    /**
     * Returns the deadline of a quiescent member. At this time, a leader must repeat its announcement that heartbeats
     * are suspended, and a follower that has received no new announcement resumes its election timer.
     */
    long untilNanos() {
        return untilNanos;
    }

    /**
     * Returns whether the leader may make the group quiescent, that is, suspend its heartbeats and election timers. The
     * group must have been unused for an election timeout, and every member must have the whole log.
     */
    boolean mayBegin() {
        return allowed
                && s.nowNanos - usedNanos >= s.config.electionTimeoutNanos()
                && isSettled()
                && s.members.voters() == s.members.count()
                && s.replication.allHave(s.commitIndex, s.nowNanos);
    }

    private boolean isSettled() {
        return s.commitIndex == s.log.lastIndex()
                && s.log.durableIndex() == s.commitIndex
                && s.members.selfVotes()
                && s.reads.isEmpty()
                && !s.stateLost()
                && !s.loss.isLost();
    }

    /** Starts or renews the quiescence on the leader, and notifies the followers. */
    void announce() {
        quiescent = true;
        // The next announcement is aligned to a multiple of the interval between announcements, so that the
        // announcements of all groups on this node are sent together.
        long period = RENEWAL_TIMEOUTS * s.config.electionTimeoutNanos();
        untilNanos = s.nowNanos + period - Math.floorMod(s.nowNanos, period);
        for (int i = 0; i < s.members.count(); i++) {
            if (i != s.members.self()) {
                s.out.send(s.members.name(i), new Quiesce(s.election.term(), s.commitIndex));
            }
        }
    }

    /**
     * Starts or renews the quiescence on a follower after the leader's announcement.
     *
     * @return false if this member still has work to do and cannot become quiescent
     */
    boolean follow(Quiesce m) {
        if (!isSettled() || m.commitIndex() != s.commitIndex) {
            return false;
        }
        quiescent = true;
        untilNanos = s.nowNanos + RENEWAL_WAIT_TIMEOUTS * s.config.electionTimeoutNanos();
        return true;
    }

    /**
     * Makes another member of an idle group resume its suspended heartbeats or election timer, by sending it an append
     * response that acknowledges no entries. If the recipient is a leader of an older term, the term in the response
     * also makes it step down.
     */
    void wake(String member) {
        s.out.send(member, new AppendResponse(s.election.term(), 0, true, 0, 0, 0, 0, 0));
    }

    /**
     * Records that the group is in use. If the group was quiescent (its heartbeats and election timers were suspended),
     * the quiescence ends, and the leader's wait for responses from its followers starts now.
     *
     * @return whether the group was quiescent
     */
    boolean end() {
        usedNanos = s.nowNanos;
        if (!quiescent) {
            return false;
        }
        quiescent = false;

        s.replication.awaitContact(s.nowNanos);
        s.workPending = true;
        return true;
    }
}
