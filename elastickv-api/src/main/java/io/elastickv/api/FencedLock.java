package io.elastickv.api;

import java.time.Duration;
import java.util.concurrent.locks.Lock;

/**
 * A fair, reentrant, cluster-wide lock that is held by a thread. Obtain a lock from {@link Coordination#lock}.
 *
 * <pre>{@code
 * FencedLock lock = node.coordination().lock("report");
 * lock.lock();
 * try {
 *     Batch write = Batch.builder().require(lock.fence()).put(Bytes.utf8("report"), Bytes.utf8("done")).build();
 *     node.store().execute(write);
 * } finally {
 *     lock.unlock();
 * }
 * }</pre>
 *
 * <p>The lock is held under a lease that the node renews. If the lease expires, the holding thread loses the lock, and
 * another thread may acquire the lock.
 *
 * <p>If a thread has lost the lock and tries to lock it again reentrantly, the thread gets an
 * {@link IllegalMonitorStateException}. The thread's outermost call of {@link #unlock} throws the same exception. Once
 * {@link #isHeldByCurrentThread} has reported the loss, the thread need not unlock, and its next call of {@link #lock}
 * acquires the lock with a new fencing token. Different rules apply to a lock with a {@linkplain #tryLock(Duration,
 * Duration) maximum hold time}.
 *
 * <p>If the cluster is unavailable, acquiring the lock waits or fails as described in {@link DistributedSemaphore}.
 * {@link #newCondition} is not supported.
 */
public interface FencedLock extends Lock {
    /**
     * Acquires this lock if it becomes available within the waiting time, and releases it automatically after the
     * maximum hold time. The time counts from the grant, and replaces that of {@link Coordination#withMaxHoldTime}. A
     * reentrant call does not set, extend or shorten the time.
     *
     * <p>The thread need not unlock. Once the thread has lost the lock, {@link #unlock} and {@link #fence} throw
     * {@link IllegalMonitorStateException}, and the thread can acquire the lock again with a new fencing token.
     *
     * @param wait the time to wait; zero or less means not to wait
     * @param maxHoldTime the maximum hold time; 150 years or more mean no limit
     * @return {@code true} if the lock was acquired
     * @throws IllegalArgumentException if {@code maxHoldTime} is zero or negative
     * @throws InterruptedException if the thread is interrupted while waiting
     */
    default boolean tryLock(Duration wait, Duration maxHoldTime) throws InterruptedException {
        throw new UnsupportedOperationException("this implementation does not support a maximum hold time");
    }

    /**
     * Returns the fencing token that proves that the calling thread holds this lock.
     *
     * @return the fence
     * @throws IllegalMonitorStateException if the calling thread has not acquired this lock, or has lost a lock with a
     *     maximum hold time
     */
    Fence fence();

    /**
     * Returns whether the calling thread holds this lock. As with {@link Grant#isHeld}, the lease may expire
     * immediately after this check.
     *
     * @return {@code true} if the calling thread has acquired the lock and has not lost it
     */
    boolean isHeldByCurrentThread();
}
