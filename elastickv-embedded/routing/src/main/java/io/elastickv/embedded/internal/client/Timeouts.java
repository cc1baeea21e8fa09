package io.elastickv.embedded.internal.client;

import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Validates and converts the timeouts that callers pass to the API, and limits waits in time. */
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

    /** Returns a future that tells whether a step has succeeded in time. The future completes on any thread. */
    public static CompletableFuture<Boolean> succeedsWithin(Store store, long nanos, CompletableFuture<?> step) {
        CompletableFuture<Boolean> succeeded = step.handle((result, failure) -> failure == null);
        if (!succeeded.isDone()) {
            Runnable cancel = store.direct().after(nanos, () -> succeeded.complete(false));
            Futures.ignore(succeeded.thenRun(cancel), "cancelling a timer");
        }
        return succeeded;
    }
}
