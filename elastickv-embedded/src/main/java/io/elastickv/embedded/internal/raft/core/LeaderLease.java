package io.elastickv.embedded.internal.raft.core;

/**
 * The leader's side of a leader lease (Ongaro, 6.4.1). While a majority of the voters has promised not to elect another
 * member, no later leader can exist. The leader therefore knows every committed entry and can answer reads without a
 * ReadIndex round.
 *
 * <p>Each append request asks for a promise and carries the send time according to the leader's clock. A follower's
 * promise starts when the request arrives, and the follower's next response identifies the request that was granted
 * (see {@link LeasePromise}). The promise therefore lasts at least for the requested duration, measured from the send
 * time. The leader uses only 90 % of that duration, because clock rates differ.
 *
 * <p>A leader releases its lease before it transfers the leadership, because the voters may then elect the successor
 * immediately. The leader does not acquire another lease in the same term, because its {@code TimeoutNow} message may
 * be delivered at any later time.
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
