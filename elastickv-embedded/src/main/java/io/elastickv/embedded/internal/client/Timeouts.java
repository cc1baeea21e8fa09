package io.elastickv.embedded.internal.client;

import java.time.Duration;

/** Validates and converts the timeouts that callers pass to the API. */
public final class Timeouts {

    private static final Duration MAX_TIMEOUT = Duration.ofDays(365);

    private Timeouts() {}

    /**
     * Returns the timeout in nanoseconds, capped at one year. A year is practically unlimited, but cannot cause an
     * overflow when added to the clock.
     *
     * @throws IllegalArgumentException if the timeout is not positive
     */
    public static long nanos(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout = " + timeout + ": must be positive");
        }
        return (timeout.compareTo(MAX_TIMEOUT) > 0 ? MAX_TIMEOUT : timeout).toNanos();
    }
}
