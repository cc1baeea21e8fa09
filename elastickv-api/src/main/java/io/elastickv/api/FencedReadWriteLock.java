package io.elastickv.api;

import java.util.concurrent.locks.ReadWriteLock;

/**
 * Many readers or one writer, in one queue. A thread that holds one side and asks for the other gets
 * {@link IllegalStateException}.
 */
public interface FencedReadWriteLock extends ReadWriteLock {
    @Override
    FencedLock readLock();

    @Override
    FencedLock writeLock();
}
