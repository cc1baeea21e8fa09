package io.elastickv.embedded.internal.node.base;

import java.util.function.LongSupplier;

/**
 * Limits throughput to a number of bytes per second by computing how long each request must wait. Unused capacity is
 * not saved up for later bursts. Thread-safe.
 */
public final class RateLimiter {

    private final long bytesPerSecond;
    private final LongSupplier nanos;
    private long freeAtNanos;

    public RateLimiter(long bytesPerSecond, LongSupplier nanos) {
        this.bytesPerSecond = bytesPerSecond;
        this.nanos = nanos;
        this.freeAtNanos = nanos.getAsLong();
    }

    /** Reserves capacity for {@code bytes} and returns the number of nanoseconds to wait before using it. */
    public synchronized long reserve(int bytes) {
        long now = nanos.getAsLong();
        if (freeAtNanos - now < 0) {
            freeAtNanos = now;
        }
        long wait = freeAtNanos - now;
        freeAtNanos += bytes * 1_000_000_000L / bytesPerSecond;
        return wait;
    }
}
