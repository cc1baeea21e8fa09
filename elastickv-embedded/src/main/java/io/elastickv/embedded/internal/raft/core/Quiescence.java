package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.RaftMessage.Quiesce;

/**
 * Whether a group has gone so long without anything to do that its heartbeats and election timers are off (ADR 0024).
 * The nodes' failure detector watches in their place, once for all groups. Only when something happens depends on this,
 * never what is decided.
 */
final class Quiescence {

    /**
     * A leader says again after so many election timeouts that it is there: a replica may end while its node goes on.
     */
    static final int RENEWAL_TIMEOUTS = 5;

    /** A follower waits for that for so many. */
    static final int PATIENCE_TIMEOUTS = RENEWAL_TIMEOUTS + 2;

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

    /** When the leader has to renew it, or the follower ends it. */
    long untilNanos() {
        return untilNanos;
    }

    /** Whether a leader may begin: nobody has used the group for a timeout, and every member has everything. */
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

    /** Begins or renews it, as the leader. */
    void announce() {
        quiescent = true;
        // On a full period of the clock, so that the renewals of a node's groups share a frame.
        long period = RENEWAL_TIMEOUTS * s.config.electionTimeoutNanos();
        untilNanos = s.nowNanos + period - Math.floorMod(s.nowNanos, period);
        for (int i = 0; i < s.members.count(); i++) {
            if (i != s.members.self()) {
                s.out.send(s.members.name(i), new Quiesce(s.election.term(), s.commitIndex));
            }
        }
    }

    /** Begins or renews it, as a follower whose leader has announced it; false if something is left to do here. */
    boolean follow(Quiesce m) {
        if (!isSettled() || m.commitIndex() != s.commitIndex) {
            return false;
        }
        quiescent = true;
        untilNanos = s.nowNanos + PATIENCE_TIMEOUTS * s.config.electionTimeoutNanos();
        return true;
    }

    /** Wakes another member by an answer that acknowledges nothing. Its term deposes a leader of the past. */
    void wake(String member) {
        s.out.send(member, new AppendResponse(s.election.term(), 0, true, 0, 0, 0, 0, 0));
    }

    /** The group is in use; whether it was quiescent until now. Silence counts from now on then. */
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
