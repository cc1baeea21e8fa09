package io.elastickv.embedded.internal.node.checkpoint;

/**
 * The time to wait before reclaiming disk space, which can take extra checkpoints. The delay is short at first, so that
 * the space of deleted data is released promptly. It doubles each time space is reclaimed, so that a workload that
 * fills and drains a queue again and again causes few such checkpoints. This class is not thread-safe.
 */
final class ReclaimDelay {

    static final long LONGEST_NANOS = 60_000_000_000L;

    /** The delay returns to its initial value if no space has been reclaimed for this long. */
    private static final long RESET_NANOS = 10 * LONGEST_NANOS;

    private final long initialNanos;
    private long delayNanos;
    private long lastNanos;

    ReclaimDelay(long initialNanos) {
        this.initialNanos = initialNanos;
        delayNanos = initialNanos;
    }

    /** Returns the current delay in nanoseconds. */
    long nanos(long nowNanos) {
        return nowNanos - lastNanos > RESET_NANOS ? initialNanos : delayNanos;
    }

    /** Records that space is being reclaimed. */
    void reclaimed(long nowNanos) {
        delayNanos = Math.min(LONGEST_NANOS, 2 * nanos(nowNanos));
        lastNanos = nowNanos;
    }
}
