package io.elastickv.embedded.internal.storage.memory;

import java.util.concurrent.locks.AbstractQueuedSynchronizer;

/**
 * The reentrant read-write lock of one slot. A thread that holds the write lock may also take the read lock, but not
 * the other way around.
 *
 * <p>This class exists because it causes fewer CPU cache misses than {@code ReentrantReadWriteLock}. A node has 16,384
 * slot locks, and writes are spread over all of them, so the needed lock is rarely cached.
 *
 * <p>A {@code ReentrantReadWriteLock} consists of several objects, and each object can cause a cache miss. It also
 * stores a reference to its owner thread, which makes the garbage collector rescan the lock's memory. A
 * {@code SlotLock} is a single object and stores only the owner's thread ID.
 */
final class SlotLock extends AbstractQueuedSynchronizer {
    private static final long serialVersionUID = 1L;

    /**
     * The amount that one acquisition of the write lock adds to the lock state. The upper 16 bits of the state count
     * write acquisitions, and the lower 16 bits count read acquisitions.
     */
    private static final int WRITE_HOLD = 1 << 16;

    /** The number of read holds that the current thread has on all slots. */
    private static final ThreadLocal<int[]> READ_HOLDS = ThreadLocal.withInitial(() -> new int[1]);

    /** The ID of the thread that holds the write lock, or 0. A thread only compares the field with its own ID. */
    private long writerId;

    void lockForWriting() {
        acquire(WRITE_HOLD);
    }

    void unlockAfterWriting() {
        release(WRITE_HOLD);
    }

    void lockForReading() {
        int[] holds = READ_HOLDS.get();
        acquireShared(holds[0]);
        holds[0]++;
    }

    void unlockAfterReading() {
        READ_HOLDS.get()[0]--;
        releaseShared(1);
    }

    @Override
    protected boolean tryAcquire(int hold) {
        if (compareAndSetState(0, hold)) {
            writerId = Thread.currentThread().threadId();
            return true;
        }
        if (!isHeldExclusively()) {
            return false;
        }
        setState(getState() + hold);
        return true;
    }

    @Override
    protected boolean tryRelease(int hold) {
        if (!isHeldExclusively()) {
            throw new IllegalMonitorStateException("this thread does not hold the slot's write lock");
        }
        int state = getState() - hold;
        boolean released = state < WRITE_HOLD;
        if (released) {
            writerId = 0;
        }
        setState(state);
        return released;
    }

    /**
     * Tries to acquire the read lock. A reader normally queues behind waiting threads, so that readers cannot starve a
     * writer. A reader that already holds a read lock skips the queue. Queuing could cause a deadlock, because the
     * waiting writer may be waiting for that reader.
     */
    @Override
    protected int tryAcquireShared(int earlierHolds) {
        while (true) {
            int state = getState();
            boolean mustWait =
                    state >= WRITE_HOLD ? !isHeldExclusively() : earlierHolds == 0 && hasQueuedPredecessors();
            if (mustWait) {
                return -1;
            }
            if (compareAndSetState(state, state + 1)) {
                return 1;
            }
        }
    }

    @Override
    protected boolean tryReleaseShared(int hold) {
        while (true) {
            int state = getState();
            if (compareAndSetState(state, state - hold)) {
                return state == hold;
            }
        }
    }

    @Override
    protected boolean isHeldExclusively() {
        return writerId == Thread.currentThread().threadId();
    }
}
