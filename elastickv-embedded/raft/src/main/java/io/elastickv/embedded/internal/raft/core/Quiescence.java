package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.Quiesce;

/**
 * Tracks whether a Raft group is quiescent. A quiescent group has been idle for so long that its heartbeats and
 * election timers are suspended (ADR 0024). In place of each group's heartbeats, a single failure detector on the node
 * monitors the other nodes. Quiescence affects only timing and never Raft's safety.
 */
final class Quiescence {

    /**
     * How often the leader of an idle group repeats its announcement that heartbeats are suspended, in election
     * timeouts.
     *
     * <p>The leader of an idle group sends no heartbeats, but must still send an occasional message to show the
     * followers that it is running. The node's failure detector is not enough for this purpose. The detector notices
     * only the failure of a whole node, whereas the leader's replica can stop while its node keeps running.
     */
    static final int RENEWAL_TIMEOUTS = 5;

    /**
     * How long a follower waits for a sign of life from the leader of an idle group, in election timeouts. The leader
     * of an idle group sends no heartbeats, but regularly announces that heartbeats are still suspended. If no
     * announcement arrives within this time, the follower resumes its election timer.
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
     * Returns the next deadline of this member while the group is idle and its heartbeats are suspended. At the
     * deadline, a leader announces again that heartbeats are suspended. A follower whose deadline passes without such
     * an announcement resumes its election timer.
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

    /**
     * Suspends the heartbeats of an idle group, or extends the suspension, and announces the suspension to the
     * followers. Called on the leader.
     */
    void announce() {
        quiescent = true;
        // The leader regularly announces that heartbeats are still suspended. Schedule the next announcement at a
        // multiple of the announcement interval, so that all groups on this node send their announcements together.
        long period = RENEWAL_TIMEOUTS * s.config.electionTimeoutNanos();
        untilNanos = s.nowNanos + period - Math.floorMod(s.nowNanos, period);
        for (int i = 0; i < s.members.count(); i++) {
            if (i != s.members.self()) {
                s.out.send(s.members.name(i), new Quiesce(s.election.term(), s.commitIndex));
            }
        }
    }

    /**
     * Handles the leader's announcement that heartbeats are suspended because the group is idle. The follower suspends
     * its election timer, or extends the suspension.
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
     * Wakes another member of an idle group, so that the member resumes its suspended heartbeats or election timer. The
     * wake-up message is an append response that acknowledges no entries. The message carries the current term, so a
     * recipient that is still the leader of an older term also steps down.
     */
    void wake(String member) {
        s.out.send(member, new AppendResponse(s.election.term(), 0, true, 0, 0, 0, 0, 0));
    }

    /**
     * Records that the group is in use. If the heartbeats and election timers were suspended because the group was
     * idle, the suspension ends. The leader then measures its wait for the followers' responses from now, so the idle
     * time does not count as silence.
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
