package io.elastickv.embedded.internal.client;

import java.time.Duration;

/** Converts the timeouts of callers. */
public final class Timeouts {

    private static final Duration FOR_EVER = Duration.ofDays(365);

    private Timeouts() {}

    /**
     * A timeout in nanoseconds. A year is as good as for ever, and cannot overflow when added to the clock.
     *
     * @throws IllegalArgumentException if it is not positive
     */
    public static long nanos(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout = " + timeout + ": must be positive");
        }
        return (timeout.compareTo(FOR_EVER) > 0 ? FOR_EVER : timeout).toNanos();
    }
}
