package io.elastickv.embedded.internal.raft.core;

/**
 * The leader's side of a leader lease (Ongaro, 6.4.1). While a majority of the voters has promised not to elect another
 * member, no later leader can exist. The leader therefore knows every committed entry and can answer reads without a
 * ReadIndex round.
 *
 * <p>Each append request asks the follower to promise, for a given duration, not to elect another member. The request
 * carries its send time according to the leader's clock, and the follower's next response echoes that time if it gives
 * the promise (see {@link LeasePromise}). The follower starts measuring the duration only after the request has
 * arrived. The leader measures from the send time, so its lease cannot outlast the promise. The leader uses only 90 %
 * of the duration, because clock rates differ.
 *
 * <p>A leader releases its lease before it transfers the leadership, because the voters may then elect the successor
 * immediately. The leader does not acquire another lease in the same term, even if the transfer seems to have failed.
 * The {@code TimeoutNow} message, which makes the successor start an election, may still be delivered at any later
 * time.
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

    /** Returns the timestamp of the oldest lease request whose promises are still valid at {@code nowNanos}. */
    long firstGoodMicros(long nowNanos) {
        long over = nowNanos - beganNanos - rules.usableLease(askedMicros() * 1_000);
        return Math.max(1, Math.floorDiv(over, 1_000L) + 2);
    }
}
