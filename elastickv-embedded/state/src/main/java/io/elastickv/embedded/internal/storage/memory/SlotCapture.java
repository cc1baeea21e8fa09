package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.engine.Page;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The copy-on-write snapshot of one slot. The snapshot's reader visits the keys in order. If a writer is about to
 * change a key that the reader has not reached yet, the writer first saves the old version. Only the first change of
 * each key is saved. The slot's lock guards this object.
 *
 * <p>When a large key range is deleted, the snapshot saves only the deleted keys and not their values. The values stay
 * in the bucket (the hash table that stores them) until the snapshot's reader has finished with the slot. The reader
 * can therefore still read the values there.
 */
final class SlotCapture implements KeyTree.Pages {

    /** The approximate heap size of a saved entry, excluding its key and value. */
    private static final int ENTRY_OVERHEAD_BYTES = 160;

    /**
     * Discounts old values that are saved off the heap. Such a value counts only {@code length / OFF_HEAP_DIVISOR}
     * bytes towards the snapshot's memory limit.
     */
    private static final int OFF_HEAP_DIVISOR = 8;

    /** The reader holds the slot's lock for at most this many keys. */
    private static final int KEYS_PER_READ = 256;

    /**
     * The maximum number of keys that the snapshot copies from one range delete. The snapshot must remember all deleted
     * keys. It copies the keys of small deletes into one common set, so that a lookup does not have to search one set
     * per delete. For a larger delete, the snapshot keeps a reference to that delete's own set of keys.
     */
    private static final int MAX_COPIED_KEYS = 2048;

    /**
     * The old version of an entry.
     *
     * @param value the old value, or null if the value is saved off the heap
     * @param bytes the amount that counts towards the snapshot's memory limit
     */
    private record Saved(@Nullable StoredValue value, long bytes) {}

    final Slot slot;

    private final BucketCapture part;
    private KeyInterval unread = KeyInterval.ALL;
    private boolean complete;
    private boolean changed;

    /**
     * The number of keys that the next read looks up. If the values are large, a read reaches its size limit after a
     * few keys, and looking up {@link #KEYS_PER_READ} keys would be wasted work.
     */
    private int keysPerRead = KEYS_PER_READ;

    // Most slots do not change during a snapshot, so these collections are created on first use.
    private @Nullable NavigableMap<byte[], Saved> saved;

    /** The changed keys that did not exist in the snapshot. */
    private @Nullable KeyTree newKeys;

    /**
     * The keys that range deletes have removed from the slot since this snapshot was opened, as a list of sorted key
     * sets. The first element combines the keys of all deletes of up to {@link #MAX_COPIED_KEYS} keys. Each further
     * element holds the keys of one larger delete.
     */
    private List<KeyTree> deletedRanges = List.of();

    SlotCapture(BucketCapture part, Slot slot) {
        this.part = part;
        this.slot = slot;
    }

    /** Must be called before a key is written or removed, whether or not the key exists. */
    void beforeChange(byte[] key) {
        if (complete) {
            return;
        }
        if (!changed) {
            // This is the slot's first change since the snapshot was opened, so its largest key is also the snapshot's
            // largest key. Limit the snapshot to the keys up to that one. Writes to higher keys, such as appends in key
            // order, then need no copy-on-write work.
            changed = true;
            byte[] largest = slot.keys(KeyInterval.ALL, true, 1).get(0);
            unread = unread.before(Arrays.copyOf(largest, largest.length + 1));
        }
        if (!unread.contains(key) || (saved != null && saved.containsKey(key)) || isNew(key)) {
            return;
        }
        boolean visible = slot.mayBeLive(key) || deletedRanges.stream().anyMatch(keys -> keys.contains(key));
        StoredValue old = visible ? slot.getEvenIfDead(key) : null;
        if (old != null) {
            save(key, old);
            return;
        }
        if (newKeys == null) {
            newKeys = new KeyTree(this);
        }
        newKeys.add(key);
    }

    private boolean isNew(byte[] key) {
        return newKeys != null && newKeys.contains(key);
    }

    private void save(byte[] key, StoredValue old) {
        long bytes = (long) ENTRY_OVERHEAD_BYTES + key.length;
        Saved entry;
        if (part.owner.isLarge(old)) {
            part.owner.saveLarge(key, old);
            entry = new Saved(null, bytes + old.value().length / OFF_HEAP_DIVISOR);
        } else {
            entry = new Saved(old, bytes + old.value().length);
        }
        if (saved == null) {
            saved = new TreeMap<>(Arrays::compareUnsigned);
        }
        saved.put(key, entry);
        part.hold(entry.bytes());
    }

    /**
     * Must be called after a range delete has removed {@code keys} from the slot, while their entries are still in the
     * bucket.
     */
    void rangeDeleted(KeyTree keys) {
        if (complete) {
            return;
        }
        changed = true;
        if (deletedRanges.isEmpty()) {
            deletedRanges = new ArrayList<>(List.of(new KeyTree(this)));
        }
        if (keys.count(unread) > MAX_COPIED_KEYS) {
            deletedRanges.add(keys);
        } else {
            keys.keys(unread, false, MAX_COPIED_KEYS).forEach(deletedRanges.get(0)::add);
        }
    }

    @Override
    public Page newPage() {
        return Page.temporary();
    }

    @Override
    public void resized(long bytes) {
        part.hold(bytes);
    }

    /** Releases the memory of the trees that this object has built. */
    private void forgetKeys() {
        if (newKeys != null) {
            newKeys.clear();
        }
        if (!deletedRanges.isEmpty()) {
            deletedRanges.get(0).clear();
        }
    }

    /** Returns whether the reader has received all entries. Only the reader may call this method. */
    boolean isComplete() {
        return complete;
    }

    /**
     * Appends the next entries to a list, stopping once they exceed {@code maxBytes}. Locks the slot.
     *
     * @return the total length of the appended keys and values
     */
    long read(int maxBytes, List<MergeChunk.Entry> into) {
        slot.lock.lockForReading();
        try {
            if (slot.isDiscarded()) {
                part.owner.fail("a replica that held part of the captured state was closed");
                return 0;
            }
            List<byte[]> keys = nextKeys();
            long bytes = 0;
            int count = 0;
            while (count < keys.size() && bytes < maxBytes) {
                byte[] key = keys.get(count++);
                StoredValue value = takeValue(key);
                if (value != null) {
                    into.add(new MergeChunk.Entry(key, value));
                    bytes += key.length + value.value().length;
                }
            }
            complete = count == keys.size() && count < keysPerRead;
            keysPerRead = Math.min(KEYS_PER_READ, count < keys.size() ? count + 1 : 2 * keysPerRead);
            if (complete) {
                forgetKeys();
            } else {
                unread = unread.after(keys.get(count - 1));
            }
            return bytes;
        } finally {
            slot.lock.unlockAfterReading();
        }
    }

    /**
     * Returns the next keys to read, in ascending order. The keys come from three sources: the slot's current keys, the
     * keys changed since the snapshot was opened, and the keys of deleted ranges.
     */
    private List<byte[]> nextKeys() {
        List<byte[]> current = slot.keys(unread, false, keysPerRead);
        if ((saved == null || saved.isEmpty()) && deletedRanges.isEmpty()) {
            return current;
        }
        TreeSet<byte[]> union = new TreeSet<>(Arrays::compareUnsigned);
        union.addAll(current);
        deletedRanges.forEach(keys -> union.addAll(keys.keys(unread, false, keysPerRead)));
        if (saved != null) {
            saved.keySet().stream().limit(keysPerRead).forEach(union::add);
        }
        return union.stream().limit(keysPerRead).toList();
    }

    private @Nullable StoredValue takeValue(byte[] key) {
        Saved old = saved == null ? null : saved.remove(key);
        if (old == null) {
            return isNew(key) ? null : slot.getEvenIfDead(key);
        }
        part.hold(-old.bytes());
        return old.value() == null ? part.owner.takeLarge(key) : old.value();
    }
}
