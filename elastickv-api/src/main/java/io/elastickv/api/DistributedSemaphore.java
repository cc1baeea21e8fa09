package io.elastickv.api;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A fair, cluster-wide semaphore. Permits are granted in the order in which they were requested. The semaphore is not
 * reentrant. Obtain a semaphore from {@link Coordination#semaphore} or {@link Coordination#mutex}. Implementations are
 * thread-safe.
 *
 * <pre>{@code
 * DistributedSemaphore exports = node.coordination().semaphore("exports", 3);
 * try (Grant permit = exports.acquire()) {
 *     // At most three callers in the cluster hold a permit at the same time.
 * }
 * }</pre>
 *
 * <p>A request for permits first joins a queue that is stored in the cluster. The node's request timeout applies only
 * to this first step. If the timeout expires before the request is queued, the acquiring method throws
 * {@link NotAppliedException}. Once queued, the request keeps waiting, even while the cluster is unavailable.
 */
public interface DistributedSemaphore {
    /**
     * Acquires one permit, waiting as long as necessary.
     *
     * @return the grant, which the caller closes to release the permit
     * @throws InterruptedException if the thread is interrupted while waiting
     */
    default Grant acquire() throws InterruptedException {
        return acquire(1);
    }

    /**
     * Acquires the given number of permits, waiting as long as necessary.
     *
     * @param permits the number of permits to acquire
     * @return the grant, which the caller closes to release the permits
     * @throws IllegalArgumentException if {@code permits} is less than 1 or more than the semaphore has in total
     * @throws InterruptedException if the thread is interrupted while waiting
     */
    Grant acquire(int permits) throws InterruptedException;

    /**
     * Acquires one permit if a permit becomes available within the waiting time. See {@link #tryAcquire(int,
     * Duration)}.
     *
     * @param wait the time to wait
     * @return the grant, or an empty optional if the waiting time elapsed
     * @throws InterruptedException if the thread is interrupted while waiting
     */
    default Optional<Grant> tryAcquire(Duration wait) throws InterruptedException {
        return tryAcquire(1, wait);
    }

    /**
     * Acquires the given number of permits if they become available within the waiting time. If the cluster is slow,
     * this method may return up to one second after the waiting time has ended. With a waiting time of zero, the
     * request succeeds only if the permits are free and no other request is waiting.
     *
     * @param permits the number of permits to acquire
     * @param wait the time to wait
     * @return the grant, or an empty optional if the waiting time elapsed
     * @throws IllegalArgumentException if {@code permits} is less than 1 or more than the semaphore has in total
     * @throws InterruptedException if the thread is interrupted while waiting
     */
    Optional<Grant> tryAcquire(int permits, Duration wait) throws InterruptedException;

    /**
     * Acquires one permit without blocking. See {@link #acquireAsync(int)}.
     *
     * @return a future of the grant, which the caller closes to release the permit
     */
    default CompletableFuture<Grant> acquireAsync() {
        return acquireAsync(1);
    }

    /**
     * Like {@link #acquire(int)}, but does not block. The request needs no thread while it waits.
     *
     * <p>To withdraw a waiting request, cancel or complete the returned future, for example with
     * {@link CompletableFuture#orTimeout}. Use the returned future itself: cancelling a stage that was derived from the
     * future does not withdraw the request.
     *
     * @param permits the number of permits to acquire
     * @return a future of the grant, which the caller closes to release the permits
     * @throws IllegalArgumentException if {@code permits} is less than 1 or more than the semaphore has in total
     */
    default CompletableFuture<Grant> acquireAsync(int permits) {
        throw new UnsupportedOperationException("this implementation does not support acquireAsync");
    }

    /**
     * Like {@link #tryAcquire(int, Duration)}, but does not block. The returned future can be cancelled as described
     * for {@link #acquireAsync(int)}.
     *
     * @param permits the number of permits to acquire
     * @param wait the time to wait
     * @return a future of the grant, or of an empty optional if the waiting time elapsed
     * @throws IllegalArgumentException if {@code permits} is less than 1 or more than the semaphore has in total
     */
    default CompletableFuture<Optional<Grant>> tryAcquireAsync(int permits, Duration wait) {
        throw new UnsupportedOperationException("this implementation does not support tryAcquireAsync");
    }
}
