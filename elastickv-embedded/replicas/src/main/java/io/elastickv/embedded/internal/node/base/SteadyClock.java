package io.elastickv.embedded.internal.node.base;

import java.util.function.LongSupplier;

/**
 * A clock that starts at the current wall clock time and then advances with a monotonic clock. Setting the machine's
 * clock later has no effect on this clock, so measured durations stay correct. Thread-safe.
 */
public final class SteadyClock implements LongSupplier {

    private final LongSupplier nanos;
    private final long beganMillis;
    private final long beganNanos;

    /**
     * Creates a clock that starts at the current time.
     *
     * @param wallMillis the wall clock, in milliseconds since 1970
     * @param nanos a monotonic clock in nanoseconds
     */
    public SteadyClock(LongSupplier wallMillis, LongSupplier nanos) {
        this.nanos = nanos;
        this.beganMillis = wallMillis.getAsLong();
        this.beganNanos = nanos.getAsLong();
    }

    /** Returns the time in milliseconds since 1970. */
    @Override
    public long getAsLong() {
        return beganMillis + (nanos.getAsLong() - beganNanos) / 1_000_000;
    }
}
