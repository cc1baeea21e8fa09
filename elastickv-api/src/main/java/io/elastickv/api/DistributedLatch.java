package io.elastickv.api;

import java.time.Duration;

/**
 * A cluster-wide countdown latch, which lets threads on any node wait until a count reaches zero. Obtain a latch from
 * {@link Coordination#latch}. Implementations are thread-safe.
 *
 * <pre>{@code
 * DistributedLatch loaded = node.coordination().latch("loaded", 3);
 * loaded.countDown(); // on each of three nodes
 * boolean allLoaded = loaded.await(Duration.ofMinutes(1));
 * }</pre>
 *
 * <p>The count is kept in the store and does not belong to any node. The count remains stored until {@link #reset} is
 * called. Operations can fail with the exceptions described in {@link KeyValueStore}.
 */
public interface DistributedLatch {
    /**
     * Decrements the count, unless the count is already zero.
     *
     * @return the remaining count
     */
    long countDown();

    /**
     * Returns the current count.
     *
     * @return the remaining count
     */
    long count();

    /**
     * Waits until the count is zero.
     *
     * @param wait the maximum time to wait
     * @return {@code true} if the count reached zero, or {@code false} if the waiting time elapsed first
     * @throws InterruptedException if the thread is interrupted while waiting
     */
    boolean await(Duration wait) throws InterruptedException;

    /** Resets the latch to the initial count by deleting the count that is stored in the cluster. */
    void reset();
}
