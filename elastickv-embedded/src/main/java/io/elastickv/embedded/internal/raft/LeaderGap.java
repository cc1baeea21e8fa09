package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.Role;

/**
 * Detects short gaps in leadership (a transfer, or an own campaign), in which requests wait instead of being refused.
 * Whoever is sent away meanwhile knows no better place to go, and comes again after a pause that is longer than all of
 * that takes. On the group's loop.
 */
final class LeaderGap {

    /** Many times what a handover takes; whoever waits for longer is told that there is no leader. */
    static final long MOST_NANOS = 200_000_000L;

    private boolean handingOver;
    private boolean open;
    private long openedNanos;

    /** Takes note of how things stand; before any of the questions. */
    void observe(RaftCore core, long nowNanos) {
        if (core.transferTarget() != null) {
            handingOver = true;
            open = false;
            return;
        }
        boolean leaderless = core.leader() == null && (handingOver || core.role() == Role.CANDIDATE);
        if (!leaderless) {
            handingOver = false;
        } else if (!open) {
            openedNanos = nowNanos;
        }
        open = leaderless;
    }

    /** Whether proposals are to wait: this leader would refuse them, or it is not known yet who takes them. */
    boolean holdsProposals(RaftCore core, long nowNanos) {
        return core.transferTarget() != null || holdsReads(nowNanos);
    }

    /** Whether reads are to wait: it is not known yet who answers them. A leader that hands over still does. */
    boolean holdsReads(long nowNanos) {
        return open && nowNanos - openedNanos < MOST_NANOS;
    }
}
