package io.elastickv.embedded.internal.raft.core;

/**
 * The leader's side of a leader lease (Ongaro, 6.4.1). While a majority of the voters has promised not to elect another
 * member, no later leader can exist. The leader therefore knows every committed entry and can answer reads without a
 * ReadIndex round.
 *
 * <p>Each append request asks the follower to promise, for a given duration, not to elect another member. The request
 * carries its send time according to the leader's clock. A follower that gives the promise echoes that time in its next
 * response (see {@link LeasePromise}).
 *
 * <p>The leader measures its lease from the time at which it sent the request. The follower measures its promise from a
 * later time, after the request has arrived, so the lease cannot outlast the promise. The leader uses only 90 % of the
 * duration, because clock rates differ.
 *
 * <p>A leader releases its lease before it transfers the leadership, because a transfer lets the voters elect the
 * successor despite their promises. The leader does not acquire another lease in the same term, even if the transfer
 * seems to have failed. The reason is that a delayed {@code TimeoutNow} message can still make the successor start an
 * election at any time.
 */
final class LeaderLease {

    private final LeaseTimes times;
    private final Rules rules;

    private long beganNanos;
    private boolean released = true;

    LeaderLease(LeaseTimes times, Rules rules) {
        this.times = times;
        this.rules = rules;
    }

    /** Starts a new term as leader. Promises from earlier terms do not count. */
    void begin(long nowNanos) {
        beganNanos = nowNanos;
        released = !times.areUsed();
    }

    void release() {
        released |= rules.releasesLease();
    }

    boolean isReleased() {
        return released;
    }

    /**
     * Returns the timestamp that identifies a lease request sent at {@code nowNanos}. The timestamp counts microseconds
     * since the start of the term, beginning at 1. Returns 0 if the leader requests no lease.
     */
    long requestMicros(long nowNanos) {
        return released ? 0 : (nowNanos - beganNanos) / 1_000 + 1;
    }

    /** Returns the requested lease duration in microseconds, or 0 if the leader requests no lease. */
    long askedMicros() {
        return released ? 0 : times.askedNanos() / 1_000;
    }

    /**
     * Returns the earliest send time that a lease request can have if the followers' promises in reply to it are still
     * to count at {@code nowNanos}. The result is a timestamp as defined by {@link #requestMicros}.
     */
    long firstGoodMicros(long nowNanos) {
        long over = nowNanos - beganNanos - rules.usableLease(askedMicros() * 1_000);
        return Math.max(1, Math.floorDiv(over, 1_000L) + 2);
    }
}
