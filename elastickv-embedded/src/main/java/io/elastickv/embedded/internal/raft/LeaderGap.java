package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.Role;

/**
 * Detects the short periods in which a group has no leader because the leadership is being transferred or this replica
 * is campaigning. During these periods, requests should wait instead of being rejected. The caller of a rejected
 * request would not know which replica to try next, and its retry delay would be longer than the wait for the new
 * leader. This class is used only on the group's event loop.
 */
final class LeaderGap {

    /**
     * The maximum time for which requests are held, which is many times the duration of a leadership transfer. After
     * this time, requests fail because there is no leader.
     */
    static final long MOST_NANOS = 200_000_000L;

    private boolean handingOver;
    private boolean open;
    private long openedNanos;

    /** Updates the detector from the core's state. Must be called before the query methods. */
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

    /**
     * Returns whether proposals should wait, because a leadership transfer is in progress or the next leader is not
     * known yet.
     */
    boolean holdsProposals(RaftCore core, long nowNanos) {
        return core.transferTarget() != null || holdsReads(nowNanos);
    }

    /**
     * Returns whether reads should wait because the next leader is not known yet. A leader still serves reads while it
     * is transferring its leadership.
     */
    boolean holdsReads(long nowNanos) {
        return open && nowNanos - openedNanos < MOST_NANOS;
    }
}
