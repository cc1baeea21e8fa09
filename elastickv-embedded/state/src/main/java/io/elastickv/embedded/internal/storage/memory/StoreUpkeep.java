package io.elastickv.embedded.internal.storage.memory;

import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Does the background work of a {@link MemoryStore}. This class is thread-safe, and has three tasks:
 *
 * <ul>
 *   <li>freeing the slots that {@code clear} has discarded;
 *   <li>freeing the entries that range deletes have removed;
 *   <li>resizing buckets.
 * </ul>
 */
final class StoreUpkeep {

    /**
     * The length of the pause that lets a waiting thread take a lock. Background work pauses after any step that made
     * another thread, such as an event loop, wait for a lock. The locks are not fair, so without the pause the next
     * step would retake the lock before that thread wakes up.
     */
    private static final long GIVE_WAY_NANOS = 500_000;

    /** The buckets in which the store's slots keep their entries. */
    private final CopyOnWriteArrayList<SharedBucket> buckets = new CopyOnWriteArrayList<>();

    private final BlockingQueue<Slot> discardedSlots = new LinkedBlockingQueue<>();
    private final Queue<Slot> slotsToSweep = new LinkedBlockingQueue<>();

    /** Tells whether a snapshot still has to read a slot. The caller must hold the slot's lock. */
    private final Predicate<Slot> isCaptured;

    StoreUpkeep(Predicate<Slot> isCaptured) {
        this.isCaptured = isCaptured;
    }

    void add(SharedBucket bucket) {
        buckets.addIfAbsent(bucket);
    }

    /** Adds a slot to an existing bucket that starts at {@code firstSlot}. Returns null if no bucket accepts it. */
    @Nullable
    SharedBucket joinBucket(int firstSlot, int slot) {
        for (SharedBucket bucket : buckets) {
            if (bucket.firstSlot == firstSlot && bucket.tryJoin(slot)) {
                return bucket;
            }
        }
        return null;
    }

    /** Forgets the buckets that start after {@code lastSlot}, because their slots have moved to another store. */
    void forgetBucketsAfter(int lastSlot) {
        buckets.removeIf(bucket -> bucket.firstSlot > lastSlot);
    }

    /** Schedules the sweeping of a slot that has dead entries. */
    void sweepLater(Slot slot) {
        slotsToSweep.add(slot);
    }

    /** Schedules the freeing of a slot that the store no longer uses. */
    void discard(Slot slot) {
        slot.shared.retireMember();
        discardedSlots.add(slot);
        discardedSlots.addAll(slot.shared.takeOrphans());
    }

    /** Hands the discarded slots to the store that replaces this one. */
    void moveDiscardedTo(StoreUpkeep successor) {
        discardedSlots.drainTo(successor.discardedSlots);
    }

    boolean hasWork() {
        return !discardedSlots.isEmpty()
                || !slotsToSweep.isEmpty()
                || buckets.stream().anyMatch(shared -> shared.bucket.isResizing());
    }

    /**
     * Does one small step, and returns false if there was nothing to do.
     *
     * @param table returns the store's current slot table; this object no longer cleans up slots that have moved to
     *     another table
     */
    boolean step(Supplier<SlotTable> table) {
        return step(discardedSlots, Slot::free, slot -> true)
                || step(slotsToSweep, StoreUpkeep::sweep, slot -> slot.belongsTo(table.get()))
                || resizeBucket();
    }

    /**
     * Applies {@code work} to the first slot in the queue that no snapshot needs. {@code work} returns whether the work
     * on the slot is finished.
     */
    private boolean step(Queue<Slot> queue, Predicate<Slot> work, Predicate<Slot> isOurs) {
        // A slot stays in the queue until all work on the slot is done. If the store closes in the meantime, the
        // closing code can still find the slot in the queue.
        for (int left = queue.size(); left > 0; left--) {
            Slot slot = queue.peek();
            if (slot == null) {
                return false;
            }
            slot.lock.lockForWriting();
            try {
                boolean ours = isOurs.test(slot);
                if (ours && isCaptured.test(slot)) {
                    queue.add(slot);
                    queue.remove(slot);
                    continue;
                }
                if (!ours || work.test(slot)) {
                    queue.remove(slot);
                }
            } finally {
                slot.lock.unlockAfterWriting();
            }
            giveWay(slot);
            return true;
        }
        return false;
    }

    private static void giveWay(Slot slot) {
        if (slot.lock.hasQueuedThreads() || slot.shared.bucket.hasWaiters()) {
            LockSupport.parkNanos(GIVE_WAY_NANOS);
        }
    }

    private static boolean sweep(Slot slot) {
        slot.sweep();
        return !slot.hasDeadEntries();
    }

    private boolean resizeBucket() {
        for (SharedBucket shared : buckets) {
            if (shared.bucket.isResizing()) {
                shared.bucket.moveEntries();
                if (shared.bucket.hasWaiters()) {
                    LockSupport.parkNanos(GIVE_WAY_NANOS);
                }
                return true;
            }
        }
        return false;
    }

    void compact() {
        buckets.removeIf(shared -> !shared.isInUse());
        for (SharedBucket shared : buckets) {
            discardedSlots.addAll(shared.takeOrphans());
            shared.bucket.compact();
        }
    }

    long offHeapBytes() {
        return buckets.stream()
                .mapToLong(shared -> shared.bucket.offHeapBytes())
                .sum();
    }

    /**
     * Frees the memory of all slots that are waiting for cleanup. Called when the store closes, so this method does not
     * wait for open snapshots: a snapshot that still needs one of the slots fails at its next read.
     *
     * <p>After a shard split, two stores can share one hash table. If the other store still uses the table, removing
     * this store's entries from it is left to the other store.
     */
    void freeDiscarded() {
        for (Slot slot = discardedSlots.poll(); slot != null; slot = discardedSlots.poll()) {
            slot.lock.lockForWriting();
            try {
                boolean done = false;
                while (!done) {
                    done = slot.free() || slot.shared.tryAddOrphan(slot);
                }
            } finally {
                slot.lock.unlockAfterWriting();
            }
        }
        slotsToSweep.clear();
    }
}
