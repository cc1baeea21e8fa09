package io.elastickv.embedded.internal.shard;

import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.List;

/**
 * Keeps the {@link EvictionMarks} of a shard consistent with the marked keys. Marks exist only from cluster version 4
 * on, so these rules do not change how a replica applies the commands of earlier versions. Only the apply thread may
 * call the methods.
 */
final class MarkedKeys {
    static final byte[] PREFIX = ReservedKeys.systemPrefix(HiddenKeys.MARK);

    private MarkedKeys() {}

    /**
     * Prepares the write of an entry, inside a batch. Returns false if the entry must not be stored, because the entry
     * is the mark of a key that the current command has not written.
     */
    static boolean beforePut(ShardStore store, int slot, byte[] key, long version) {
        if (HiddenKeys.spaceOf(key) != HiddenKeys.MARK) {
            unmark(store, slot, key);
            return true;
        }
        EntryInfo marked = store.describe(slot, EvictionMarks.markedKey(key));
        return marked != null && marked.version() == version;
    }

    /** Removes the mark of a key, if the key has a mark. Must be called inside a batch. */
    static void unmark(ShardStore store, int slot, byte[] key) {
        if (hasMarks(store, slot) && EvictionMarks.isMarkable(key)) {
            store.remove(slot, EvictionMarks.markOf(key));
        }
    }

    /**
     * Removes the marks of a range of keys, without visiting the keys. Must be called outside a batch, before the keys
     * are removed.
     *
     * <p>A mark ends with a checksum, so the mark of a key that is a prefix of a bound can sort on the wrong side of
     * that bound. The last key of the range is often such a key, and is therefore unmarked separately. In the other
     * cases, a mark stays until eviction samples the mark, or a key below the range loses its mark. Both are safe.
     */
    static void unmarkRange(ShardStore store, int slot, KeyInterval keys) {
        if (keys.isEmpty() || !hasMarks(store, slot)) {
            return;
        }
        List<byte[]> last = store.read(slot, reader -> reader.keys(keys, true, 1));
        store.beginWrite(slot);
        last.forEach(key -> unmark(store, slot, key));
        store.removeRange(slot, marksOf(slot, keys));
        store.endWrite(slot);
    }

    private static byte[] markBound(int slot, byte[] keyBound) {
        return UnsafeBytes.array(HiddenKeys.prefix(HiddenKeys.MARK, slot, keyBound));
    }

    /** Removes all marks of a slot. Must be called outside a batch. */
    static void unmarkAll(ShardStore store, int slot) {
        if (hasMarks(store, slot)) {
            store.write(slot, () -> store.removeRange(slot, KeyInterval.withPrefix(PREFIX)));
        }
    }

    private static boolean hasMarks(ShardStore store, int slot) {
        return store.nextSlot(slot, PREFIX) == slot;
    }

    /** Loads the data that {@link #unmarkRange} will read. */
    static void prefetchRange(ShardStore store, DiskAccess disk, int slot, KeyInterval keys) {
        if (hasMarks(store, slot)) {
            store.read(slot, reader -> reader.keys(keys, true, 1)).stream()
                    .filter(EvictionMarks::isMarkable)
                    .forEach(key -> store.describe(slot, EvictionMarks.markOf(key)));
            disk.prepareRemoval(slot, marksOf(slot, keys));
        }
    }

    private static KeyInterval marksOf(int slot, KeyInterval keys) {
        KeyInterval marks = KeyInterval.withPrefix(PREFIX).atLeast(markBound(slot, keys.from()));
        byte[] to = keys.to();
        return to == null ? marks : marks.before(markBound(slot, to));
    }
}
