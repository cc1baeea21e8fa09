package io.elastickv.embedded.internal.node.base;

import java.util.function.LongSupplier;

/**
 * The time of day as of its making, and from then on what a monotonic clock has counted: what is measured by it takes
 * as long as it takes, though somebody sets the machine's clock. Thread-safe.
 */
public final class SteadyClock implements LongSupplier {

    private final LongSupplier nanos;
    private final long beganMillis;
    private final long beganNanos;

    /**
     * Makes one that begins now.
     *
     * @param wallMillis the time of day in milliseconds since 1970
     * @param nanos a monotonic clock in nanoseconds
     */
    public SteadyClock(LongSupplier wallMillis, LongSupplier nanos) {
        this.nanos = nanos;
        this.beganMillis = wallMillis.getAsLong();
        this.beganNanos = nanos.getAsLong();
    }

    /** In milliseconds since 1970. */
    @Override
    public long getAsLong() {
        return beganMillis + (nanos.getAsLong() - beganNanos) / 1_000_000;
    }
}
