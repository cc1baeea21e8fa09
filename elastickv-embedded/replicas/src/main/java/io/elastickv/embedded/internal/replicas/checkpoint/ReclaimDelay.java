package io.elastickv.embedded.internal.replicas.checkpoint;

/**
 * The time to wait before freeing the disk space of deleted data, which can require extra checkpoints. Not thread-safe.
 *
 * <p>The delay is short at first, so that space is freed promptly. The delay doubles each time space is freed. A
 * workload that repeatedly fills and drains a queue therefore causes only a few extra checkpoints.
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
