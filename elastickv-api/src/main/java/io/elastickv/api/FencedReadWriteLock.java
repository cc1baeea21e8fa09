package io.elastickv.api;

import java.util.concurrent.locks.ReadWriteLock;

/**
 * Many readers or one writer, in one queue. The writer may take the read lock too; others get their turn when it has
 * unlocked both. A reader that asks for the write lock gets {@link IllegalStateException}.
 */
public interface FencedReadWriteLock extends ReadWriteLock {
    @Override
    FencedLock readLock();

    @Override
    FencedLock writeLock();
}
