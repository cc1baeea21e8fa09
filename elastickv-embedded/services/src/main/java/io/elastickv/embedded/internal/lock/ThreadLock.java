package io.elastickv.embedded.internal.lock;

import io.elastickv.api.Fence;
import io.elastickv.api.FencedLock;
import io.elastickv.api.Grant;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.lock.ThreadHolds.Hold;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/**
 * The read lock or the write lock of a reentrant read-write lock. The cluster stores only one lock request for each
 * thread. This class counts locally how often the thread has acquired the lock.
 */
final class ThreadLock implements FencedLock {

    private final Grants grants;
    private final Wanted wanted;
    private final boolean write;
    private final ThreadHolds holds;

    /**
     * @param holds the hold counts of all locks of the node. Because the counts are shared, two lock objects with the
     *     same name behave as one lock.
     */
    ThreadLock(Grants grants, Wanted wanted, ThreadHolds holds) {
        this.grants = grants;
        this.wanted = wanted;
        this.write = wanted.permits() == wanted.capacity();
        this.holds = holds;
    }

    @Override
    public void lock() {
        uninterruptibly(Tickets.FOR_EVER_NANOS);
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        acquire(wanted, Tickets.FOR_EVER_NANOS);
    }

    @Override
    public boolean tryLock() {
        return uninterruptibly(0);
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return acquire(wanted, unit.toNanos(time));
    }

    @Override
    public boolean tryLock(Duration wait, Duration maxHoldTime) throws InterruptedException {
        return acquire(wanted.withMaxHoldTime(maxHoldTime), TimeUnit.NANOSECONDS.convert(wait));
    }

    private boolean uninterruptibly(long waitNanos) {
        return Uninterruptibly.await(waitNanos, (_, _) -> acquire(wanted, waitNanos));
    }

    private boolean acquire(Wanted request, long waitNanos) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        Hold hold = holds.get(wanted.name());
        // A thread that knows of the loss has usually skipped its unlock, so this call is not a re-entry.
        if (hold == null || hold.lossReported()) {
            Optional<Grants.Permit> grant = grants.acquire(request, waitNanos);
            grant.ifPresent(granted -> holds.add(wanted.name(), new Hold(granted, write, 0, 0, false).plus(write, 1)));
            return grant.isPresent();
        }
        if (write && !hold.exclusive()) {
            throw new IllegalStateException("this thread holds the read lock of " + wanted.name()
                    + ", so acquiring the write lock would deadlock; release the read lock first");
        }
        if (!hold.grant().wanted().hasMaxHoldTime() && !hold.grant().isHeld()) {
            throw new IllegalMonitorStateException(hold.lossMessage() + ". Call unlock() before locking again");
        }
        holds.update(wanted.name(), hold.plus(write, 1));
        return true;
    }

    @Override
    public void unlock() {
        Hold hold = own();
        if (hold.reads() + hold.writes() > 1) {
            holds.update(wanted.name(), hold.plus(write, -1));
            return;
        }
        holds.remove(wanted.name());
        try (Grant grant = hold.grant()) {
            if (!grant.isHeld()) {
                throw new IllegalMonitorStateException(hold.lossMessage());
            }
        }
    }

    private Optional<Hold> hold() {
        return Optional.ofNullable(holds.get(wanted.name())).filter(hold -> (write ? hold.writes() : hold.reads()) > 0);
    }

    private Hold own() {
        return hold().orElseThrow(() -> new IllegalMonitorStateException("this thread does not hold the lock "
                + wanted.name() + ": the thread has not locked it, or has lost a lock with a maximum hold time"));
    }

    @Override
    public Fence fence() {
        return own().grant().fence();
    }

    @Override
    public boolean isHeldByCurrentThread() {
        Hold hold = hold().orElse(null);
        if (hold == null || hold.lossReported()) {
            return false;
        }
        if (hold.grant().isHeld()) {
            return true;
        }
        // The hold stays, so that fence() and unlock() still refer to the lost grant.
        holds.update(wanted.name(), hold.withLossReported());
        Futures.ignore(hold.grant().claim().release(), "releasing a lost lock");
        return false;
    }

    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException(
                "distributed locks do not support conditions; use a latch or a watch instead");
    }
}
