package io.elastickv.embedded.internal.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * Tracks whether this member needs a snapshot. This class also decides when the Raft core asks its caller to fetch the
 * snapshot.
 */
final class SnapshotNeed {

    private final CoreState s;
    private final Follower follower;

    /** The index that a snapshot must include, according to the current leader's latest notice. */
    private long leastOfLeader;

    private boolean fetching;
    private boolean failedBefore;
    private long retryAtNanos;

    SnapshotNeed(CoreState state, Follower follower) {
        s = state;
        this.follower = follower;
    }

    void forgetLeader() {
        leastOfLeader = 0;
        fetching = false;
    }

    void required(long leastIndex) {
        // The leader's latest message says which index the snapshot must include. Accept that index even if it is lower
        // than before, because a leader that cannot write a new snapshot settles for an older one. A delayed message
        // may set an outdated index, but only until the leader repeats its current message.
        leastOfLeader = leastIndex;
        s.workPending = true;
    }

    void installed() {
        fetching = false;
        failedBefore = false;
    }

    void failed() {
        fetching = false;
        failedBefore = true;
        retryAtNanos = s.nowNanos + s.config.heartbeatIntervalNanos();
    }

    /** Adds a request to fetch a snapshot from {@code leader} to the core's output, if a request is due. */
    void build(String leader) {
        if (dueInNanos(leader) <= 0) {
            fetching = true;
            s.out.fetchSnapshot(leader, leastIndex());
        }
    }

    /** Returns the minimum index that the snapshot must include, or 0 if no snapshot is needed. */
    private long leastIndex() {
        long least = leastOfLeader > Math.max(follower.verifiedIndex(), s.appliedIndex) ? leastOfLeader : 0;
        return s.stateLost() ? Math.max(least, Math.max(s.log.firstIndex() - 1, s.appliedIndex + 1)) : least;
    }

    /**
     * Returns the nanoseconds until the next request to fetch a snapshot is due. The result is zero or negative if a
     * request is due now, and {@link Long#MAX_VALUE} if no request is needed.
     */
    long dueInNanos(@Nullable String leader) {
        if (leader == null || fetching || leastIndex() == 0) {
            return Long.MAX_VALUE;
        }
        return failedBefore ? retryAtNanos - s.nowNanos : 0;
    }
}
