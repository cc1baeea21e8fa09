package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.LeaseTimes;

/**
 * The leader's side of a leader lease (Ongaro, 6.4.1). The leader holds the lease while a majority of the voters has
 * promised not to elect another member. During that time no newer leader can exist, so the leader knows every committed
 * entry. The leader can then answer reads without asking the followers to confirm its leadership (ReadIndex).
 *
 * <p>Each append request asks the follower to promise not to elect another member for a given duration. The request
 * contains the time at which the leader sent it, according to the leader's clock. To give the promise, the follower
 * copies that send time into its next response (see {@link LeasePromise}).
 *
 * <p>A leader's lease always ends before the follower's promise not to elect another member. The leader measures the
 * lease from the time when it sent the request. The follower starts measuring the promise later, after the request has
 * arrived. To allow for different clock rates, the leader also uses only 90 % of the duration.
 *
 * <p>A leader gives up its lease before it transfers the leadership. The lease relies on the voters' promises not to
 * elect another member, and a transfer lets the voters ignore those promises.
 *
 * <p>After starting a leadership transfer, the leader acquires no new lease in the same term, even if the transfer
 * seems to have failed. The {@code TimeoutNow} message of the transfer may merely be delayed, and can still make the
 * successor start an election at any time.
 */
final class LeaderLease {

    private final LeaseTimes times;
    private final SafetyRules rules;

    private long beganNanos;
    private boolean released = true;

    LeaderLease(LeaseTimes times, SafetyRules rules) {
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
     * Returns the earliest send time that a lease request can have if its lease is still valid at {@code nowNanos}. A
     * lease is measured from the moment when the leader sent the request, so a follower's grant of any older request
     * has expired. Like {@link #requestMicros}, the result counts microseconds since the start of the term.
     */
    long firstGoodMicros(long nowNanos) {
        long over = nowNanos - beganNanos - rules.usableLease(askedMicros() * 1_000);
        return Math.max(1, Math.floorDiv(over, 1_000L) + 2);
    }
}
