package io.elastickv.api;

import java.time.Duration;
import java.util.Optional;

/**
 * Locks, semaphores, latches and elections of the whole cluster. They need no creation; names have up to 1,024 bytes,
 * and all but latches share them. What a node holds or waits for ends when the node is closed, or a lease after it was
 * last heard. Thread-safe.
 */
public interface Coordination {
    /** The same with another lease, from a second to a day. Default: 10 s. */
    Coordination withLease(Duration lease);

    /** A reentrant lock: the write lock of {@link #readWriteLock}. */
    default FencedLock lock(String name) {
        return readWriteLock(name).writeLock();
    }

    /** A lock with a side for readers. */
    FencedReadWriteLock readWriteLock(String name);

    /** The lock of this name as a semaphore of one permit: not reentrant, and any thread may give it back. */
    DistributedSemaphore mutex(String name);

    /** All who use it at a time have to name the same number of permits. */
    DistributedSemaphore semaphore(String name, int permits);

    /** A latch that begins at {@code count}; all who use it have to name the same. */
    DistributedLatch latch(String name, long count);

    /** Stands for election; returns at once. */
    Election elect(String name, Election.Listener listener);

    /** The name of the node that leads an election, or has held a lock or permits for longest. */
    Optional<String> holder(String name);
}
