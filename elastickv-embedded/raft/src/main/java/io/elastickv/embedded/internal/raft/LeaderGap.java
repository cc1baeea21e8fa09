package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Role;

/**
 * Detects the short periods in which requests should wait for a new leader instead of being rejected. Such a period
 * occurs while the leadership is being transferred, and while this replica is campaigning. This class is used only on
 * the group's event loop.
 *
 * <p>Waiting for the new leader is faster than rejecting a request. After a rejection, the caller would not know which
 * replica to try next. The caller's retry delay would also be longer than the wait for the new leader.
 */
final class LeaderGap {

    /**
     * The maximum time for which requests wait for a new leader. A leadership transfer takes only a small fraction of
     * this time. If there is still no leader after this time, the requests fail.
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
     * Returns whether reads should wait because the next leader is not known yet. A leadership transfer alone does not
     * make reads wait, because the old leader still serves reads during the transfer.
     */
    boolean holdsReads(long nowNanos) {
        return open && nowNanos - openedNanos < MOST_NANOS;
    }
}
