package io.elastickv.api;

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
 * {@link IllegalMonitorStateException}. The thread's outermost call of {@link #unlock} throws the same exception.
 *
 * <p>If the cluster is unavailable, acquiring the lock waits or fails as described in {@link DistributedSemaphore}.
 * {@link #newCondition} is not supported.
 */
public interface FencedLock extends Lock {
    /**
     * Returns the fencing token that proves that the calling thread holds this lock.
     *
     * @return the fence
     * @throws IllegalMonitorStateException if the calling thread has not acquired this lock
     */
    Fence fence();

    /**
     * Returns whether the calling thread holds this lock. As with {@link Grant#isHeld}, the lease may expire
     * immediately after this check.
     *
     * @return {@code true} if the calling thread has acquired the lock and the lease has not expired
     */
    boolean isHeldByCurrentThread();
}
