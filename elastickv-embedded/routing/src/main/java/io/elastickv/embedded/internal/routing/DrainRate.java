package io.elastickv.embedded.internal.routing;

/**
 * Measures how fast a backlog drains while the backlog is never empty. Any thread may call {@link #isHopeless}. The
 * other methods need a single thread.
 */
final class DrainRate {
    private static final long INTERVAL_NANOS = 500_000_000L;

    /** A longer gap between two ticks is a pause of the process, which says nothing about the capacity. */
    private static final long MAX_TICK_NANOS = 100_000_000L;

    private long lastTickNanos;
    private long measuredNanos;
    private long served;

    /** The time per served entry, or 0 if the backlog has not lasted for a whole interval. */
    private volatile long nanosEach;

    /** Forgets the rate, because the backlog is empty. */
    public void restart(long nowNanos) {
        lastTickNanos = nowNanos;
        measuredNanos = 0;
        served = 0;
        nanosEach = 0;
    }

    public void countServed() {
        served++;
    }

    /** Must be called periodically while the backlog is not empty. Returns the time since the previous call. */
    public long tick(long nowNanos) {
        long elapsedNanos = nowNanos - lastTickNanos;
        measuredNanos += Math.min(MAX_TICK_NANOS, elapsedNanos);
        lastTickNanos = nowNanos;
        if (measuredNanos >= INTERVAL_NANOS) {
            // A shard that serves nothing is unavailable and not overloaded, and may return at any moment.
            nanosEach = served == 0 ? 0 : measuredNanos / served;
            measuredNanos = 0;
            served = 0;
        }
        return elapsedNanos;
    }

    /** Returns whether serving this many entries takes longer than the given time at the measured rate. */
    public boolean isHopeless(int entries, long nanos) {
        return entries * nanosEach > nanos;
    }
}
