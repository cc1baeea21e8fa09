package io.elastickv.api;

import java.util.concurrent.locks.ReadWriteLock;

/**
 * A cluster-wide lock that can be held by many readers or by one writer. Readers and writers wait in the same queue.
 * Obtain a lock from {@link Coordination#readWriteLock}.
 *
 * <p>A thread that holds the write lock may also acquire the read lock. Other threads then have to wait until that
 * thread has released both locks. A read lock cannot be upgraded: a thread that holds only the read lock and requests
 * the write lock gets an {@link IllegalStateException}.
 */
public interface FencedReadWriteLock extends ReadWriteLock {
    @Override
    FencedLock readLock();

    @Override
    FencedLock writeLock();
}
