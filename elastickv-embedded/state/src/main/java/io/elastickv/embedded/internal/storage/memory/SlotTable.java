package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.storage.engine.Bucket;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The slots of a store, and counters that are summed over all these slots. Each {@link Slot} updates the counters
 * whenever the slot changes. To clear a store, the whole table is replaced, so all entries disappear at once. This
 * class is thread-safe.
 */
final class SlotTable {

    final AtomicLong logTimeMillis;
    final AtomicLong keys = new AtomicLong();
    final AtomicLong applicationKeys = new AtomicLong();
    final AtomicLong dataBytes = new AtomicLong();
    final AtomicLong indexBytes = new AtomicLong();
    final GroupCounts groups;

    private final int firstSlot;
    private final AtomicReferenceArray<@Nullable Slot> slots;

    /**
     * The hash table of each slot, for fast reads that bypass the {@link Slot} object. An element is null if the slot
     * does not exist. It is also null while the hash table still holds entries that a range delete has removed, because
     * a direct read could return such a deleted entry.
     */
    private final AtomicReferenceArray<@Nullable Bucket> liveBuckets;

    /**
     * The earliest expiry time in each slot, or 0 for none. The array lets a search skip slots without locking them.
     */
    private final AtomicLongArray earliestExpiries;

    /**
     * A bitmap with one bit for each slot. The bit is set when the slot is added to the table. The bitmap makes the
     * search of a nearly empty table fast.
     */
    private final AtomicLongArray created;

    private volatile boolean hadExpiries;

    SlotTable(int firstSlot, int lastSlot, AtomicLong logTimeMillis, GroupCounts groups) {
        this.firstSlot = firstSlot;
        this.logTimeMillis = logTimeMillis;
        this.slots = new AtomicReferenceArray<>(lastSlot - firstSlot + 1);
        this.liveBuckets = new AtomicReferenceArray<>(slots.length());
        this.earliestExpiries = new AtomicLongArray(slots.length());
        this.created = new AtomicLongArray(slots.length() / Long.SIZE + 1);
        this.groups = groups;
    }

    /** Returns a slot. Returns null if the slot has never been written, or if the slot has moved to another table. */
    @Nullable
    Slot get(int slot) {
        return slots.get(slot - firstSlot);
    }

    void set(int slot, @Nullable Slot contents) {
        int index = slot - firstSlot;
        created.accumulateAndGet(index / Long.SIZE, 1L << index, (before, bit) -> before | bit);
        slots.set(index, contents);
        liveBuckets.set(index, contents == null || contents.hasDeadEntries() ? null : contents.shared.bucket);
    }

    /**
     * Returns the slot's bucket if keys can be read from the bucket directly. Returns null if the slot does not exist.
     * Also returns null while a range delete is being cleaned up, because the bucket then still holds deleted entries.
     */
    @Nullable
    Bucket liveBucket(int slot) {
        return liveBuckets.get(slot - firstSlot);
    }

    /**
     * Must be called whenever the result of {@link Slot#hasDeadEntries} changes. Dead entries are entries that a range
     * delete has removed but that are not freed yet.
     */
    void deadEntriesChanged(Slot slot) {
        set(slot.number, slot);
    }

    /** Passes the existing slots from {@code first} to {@code last} to an action. */
    void forEach(int first, int last, Consumer<Slot> action) {
        for (int number = next(first); number <= last; number = next(number + 1)) {
            Slot slot = get(number);
            if (slot != null) {
                action.accept(slot);
            }
        }
    }

    /**
     * Returns the first slot that may exist, searching upwards from {@code first}. Returns {@link GroupCounts#NONE} if
     * there is no such slot.
     */
    int next(int first) {
        int index = first - firstSlot;
        for (int word = index / Long.SIZE; word < created.length(); word++) {
            long bits = created.get(word) & (word == index / Long.SIZE ? -1L << index : -1L);
            if (bits != 0) {
                return firstSlot + word * Long.SIZE + Long.numberOfTrailingZeros(bits);
            }
        }
        return GroupCounts.NONE;
    }

    void setEarliestExpiry(int slot, long millis) {
        earliestExpiries.set(slot - firstSlot, millis == ExpiryIndex.NEVER ? 0 : millis);
        if (millis != ExpiryIndex.NEVER && !hadExpiries) {
            hadExpiries = true;
        }
    }

    /**
     * Returns the first slot in a range that may hold a key that has expired by {@code nowMillis}. Returns {@code last
     * + 1} if there is no such slot.
     */
    int nextWithExpired(int first, int last, long nowMillis) {
        for (int slot = first; hadExpiries && slot <= last; slot++) {
            long earliest = earliestExpiries.get(slot - firstSlot);
            if (earliest != 0 && earliest <= nowMillis) {
                return slot;
            }
        }
        return last + 1;
    }

    /** Returns whether any slot has ever had an entry with an expiry time. */
    boolean hadExpiries() {
        return hadExpiries;
    }
}
