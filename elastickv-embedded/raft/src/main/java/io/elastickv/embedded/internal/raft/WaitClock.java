package io.elastickv.embedded.internal.raft;

import java.util.function.LongSupplier;

/** Measures how long one thread has waited, including a wait that is in progress. Any thread may read the total. */
final class WaitClock {

    private final LongSupplier nanos;
    private final long originNanos;

    /**
     * Between waits, the total waiting time. During a wait, the bitwise complement of the time that was not spent
     * waiting. A single field gives readers a consistent value without a lock.
     */
    private volatile long state;

    WaitClock(LongSupplier nanos, long nowNanos) {
        this.nanos = nanos;
        this.originNanos = nowNanos;
    }

    void begin(long nowNanos) {
        long waited = totalNanos();
        state = ~(nowNanos - originNanos - waited);
    }

    void end() {
        state = totalNanos();
    }

    long totalNanos() {
        long seen = state;
        return seen >= 0 ? seen : nanos.getAsLong() - originNanos - ~seen;
    }
}
