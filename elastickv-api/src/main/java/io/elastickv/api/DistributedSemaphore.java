package io.elastickv.api;

import java.time.Duration;
import java.util.Optional;

/**
 * Permits that are granted in the order in which they were asked for. Not reentrant. A call throws
 * {@link NotAppliedException} if it cannot join the queue within the request timeout; once there it waits out any
 * outage. Thread-safe.
 */
public interface DistributedSemaphore {
    /** Waits for one permit. */
    default Grant acquire() throws InterruptedException {
        return acquire(1);
    }

    /** Waits for so many permits. */
    Grant acquire(int permits) throws InterruptedException;

    /** As {@link #tryAcquire(int, Duration)}, one permit. */
    default Optional<Grant> tryAcquire(Duration wait) throws InterruptedException {
        return tryAcquire(1, wait);
    }

    /**
     * Waits so long, and up to a second more if the cluster is slow; with zero it succeeds only if nobody else waits.
     */
    Optional<Grant> tryAcquire(int permits, Duration wait) throws InterruptedException;
}
