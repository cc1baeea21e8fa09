package io.elastickv.embedded.internal.lock;

import io.elastickv.embedded.internal.common.Futures;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Records which locks the threads of a node hold. Each method refers to the calling thread. Thread-safe.
 *
 * <p>A thread need not unlock a lock that has a maximum hold time, so such a hold is removed as soon as its grant ends.
 * Other holds stay until the thread unlocks, or acquires the lock again after learning of the loss.
 */
final class ThreadHolds {

    private record Holder(String name, Thread thread) {}

    /**
     * The grant of one thread.
     *
     * @param exclusive whether the grant is a write lock, which also covers the thread's read locks
     * @param lossReported whether the thread has been told that it no longer holds the lock
     */
    record Hold(Grants.Permit grant, boolean exclusive, int reads, int writes, boolean lossReported) {
        Hold plus(boolean write, int change) {
            return new Hold(
                    grant, exclusive, write ? reads : reads + change, write ? writes + change : writes, lossReported);
        }

        Hold withLossReported() {
            return new Hold(grant, exclusive, reads, writes, true);
        }

        String lossMessage() {
            String cause = grant.claim().holdTimeElapsed()
                    ? grant.wanted().holdTimeMessage()
                    : "the lease of lock " + grant.wanted().name()
                            + " ended while this thread held the lock, or the lock was forced open";
            return cause + "; another owner may have acquired the lock in the meantime";
        }
    }

    private final Map<Holder, Hold> holds = new ConcurrentHashMap<>();

    private static Holder self(String name) {
        return new Holder(name, Thread.currentThread());
    }

    @Nullable
    Hold get(String name) {
        Holder holder = self(name);
        Hold hold = holds.get(holder);
        if (hold != null && hold.grant.wanted().hasMaxHoldTime() && !hold.grant.isHeld()) {
            // The timer may be late, and the release should precede the thread's next request.
            Futures.ignore(hold.grant.claim().release(), "releasing a lost lock");
            removeLost(holder, hold.grant);
            return null;
        }
        return hold;
    }

    void add(String name, Hold hold) {
        Holder holder = self(name);
        holds.put(holder, hold);
        if (hold.grant.wanted().hasMaxHoldTime()) {
            Futures.ignore(hold.grant.claim().over.thenRun(() -> removeLost(holder, hold.grant)), "forgetting a hold");
        }
    }

    /** Changes the counts of a hold, unless the hold has just been lost. */
    void update(String name, Hold hold) {
        holds.replace(self(name), hold);
    }

    void remove(String name) {
        holds.remove(self(name));
    }

    private void removeLost(Holder holder, Grants.Permit grant) {
        // The thread may already have acquired a new grant.
        holds.computeIfPresent(holder, (same, latest) -> latest.grant.equals(grant) ? null : latest);
    }
}
