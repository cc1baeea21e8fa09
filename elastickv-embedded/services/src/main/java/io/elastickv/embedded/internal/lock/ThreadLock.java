package io.elastickv.embedded.internal.lock;

import io.elastickv.api.Fence;
import io.elastickv.api.FencedLock;
import io.elastickv.api.Grant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/**
 * The read lock or the write lock of a reentrant read-write lock. The cluster stores only one lock request for each
 * thread. This class counts locally how often the thread has acquired the lock.
 */
final class ThreadLock implements FencedLock {
    record Holder(String name, Thread thread) {}

    /**
     * The grant of one thread.
     *
     * @param exclusive whether the grant is a write lock, which also covers the thread's read locks
     */
    record Hold(Grant grant, boolean exclusive, int reads, int writes) {
        Hold plus(boolean write, int change) {
            return new Hold(grant, exclusive, write ? reads : reads + change, write ? writes + change : writes);
        }
    }

    private final Grants grants;
    private final Wanted wanted;
    private final boolean write;
    private final Map<Holder, Hold> holds;

    /**
     * @param holds the hold counts of all locks of the node. Because the map is shared, two lock objects with the same
     *     name behave as one lock.
     */
    ThreadLock(Grants grants, Wanted wanted, Map<Holder, Hold> holds) {
        this.grants = grants;
        this.wanted = wanted;
        this.write = wanted.permits() == wanted.capacity();
        this.holds = holds;
    }

    private Holder self() {
        return new Holder(wanted.name(), Thread.currentThread());
    }

    @Override
    public void lock() {
        uninterruptibly(Tickets.FOR_EVER_NANOS);
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        acquire(Tickets.FOR_EVER_NANOS);
    }

    @Override
    public boolean tryLock() {
        return uninterruptibly(0);
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return acquire(unit.toNanos(time));
    }

    private boolean uninterruptibly(long waitNanos) {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return acquire(waitNanos);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private boolean acquire(long waitNanos) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        Hold hold = holds.get(self());
        if (hold == null) {
            Optional<Grant> grant = grants.acquire(wanted, waitNanos);
            grant.ifPresent(granted -> holds.put(self(), new Hold(granted, write, 0, 0).plus(write, 1)));
            return grant.isPresent();
        }
        if (write && !hold.exclusive) {
            throw new IllegalStateException("this thread holds the read lock of " + wanted.name()
                    + ", so acquiring the write lock would deadlock; release the read lock first");
        }
        if (!hold.grant.isHeld()) {
            throw lost();
        }
        holds.put(self(), hold.plus(write, 1));
        return true;
    }

    @Override
    public void unlock() {
        Hold hold = own();
        if (hold.reads + hold.writes > 1) {
            holds.put(self(), hold.plus(write, -1));
            return;
        }
        holds.remove(self());
        try (Grant grant = hold.grant) {
            if (!grant.isHeld()) {
                throw lost();
            }
        }
    }

    private IllegalMonitorStateException lost() {
        return new IllegalMonitorStateException(
                "the lease of lock " + wanted.name() + " ended while this thread held the lock, or the lock was"
                        + " forced open; another owner may have acquired the lock in the meantime");
    }

    private Optional<Hold> hold() {
        return Optional.ofNullable(holds.get(self())).filter(hold -> (write ? hold.writes : hold.reads) > 0);
    }

    private Hold own() {
        return hold().orElseThrow(
                        () -> new IllegalMonitorStateException("this thread does not hold the lock " + wanted.name()));
    }

    @Override
    public Fence fence() {
        return own().grant.fence();
    }

    @Override
    public boolean isHeldByCurrentThread() {
        return hold().filter(hold -> hold.grant.isHeld()).isPresent();
    }

    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException(
                "distributed locks do not support conditions; use a latch or a watch instead");
    }
}
