package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the entries of a range of slots, ordered by slot and then by key, so that a merge can move them to
 * another shard. Expired entries are included, and so are the hidden entries that store watches, locks and
 * transactions.
 *
 * <p>Writes to the slots may continue during the iteration. The reader returns every entry that these writes leave
 * unchanged. This class is not thread-safe, and must not be used on an event loop.
 */
final class ChunkReader {

    /** The number of keys that are listed at once. Even the longest keys then take only a few megabytes. */
    private static final int KEYS_PER_PAGE = 64;

    /** The approximate size of an encoded entry, excluding its key and value. */
    private static final int ENTRY_OVERHEAD_BYTES = 8;

    private final ShardStore store;
    private final int last;
    private final Queue<byte[]> page = new ArrayDeque<>();
    private int slot;
    private KeyInterval unlisted = KeyInterval.ALL;

    ChunkReader(ShardStore store, int first, int last) {
        this.store = store;
        this.slot = first;
        this.last = last;
    }

    /** Returns the next entry, or null at the end. */
    MergeChunk.@Nullable Entry next() {
        while (slot <= last) {
            byte[] key = page.poll();
            if (key == null) {
                listPage();
                continue;
            }
            StoredValue value = store.get(slot, key);
            if (value != null) {
                return new MergeChunk.Entry(key, value);
            }
        }
        return null;
    }

    private void listPage() {
        List<byte[]> keys = store.read(slot, reader -> reader.keys(unlisted, false, KEYS_PER_PAGE));
        if (keys.isEmpty()) {
            slot++;
            unlisted = KeyInterval.ALL;
        } else {
            page.addAll(keys);
            unlisted = unlisted.after(keys.get(keys.size() - 1));
        }
    }

    /** Returns whether {@link #next} has reached the end. */
    boolean isAtEnd() {
        return slot > last;
    }

    /** Returns all entries of the given slots. */
    static List<MergeChunk.Entry> read(ShardStore store, int first, int last) {
        List<MergeChunk.Entry> entries = new ArrayList<>();
        ChunkReader reader = new ChunkReader(store, first, last);
        for (MergeChunk.Entry entry = reader.next(); entry != null; entry = reader.next()) {
            entries.add(entry);
        }
        return entries;
    }

    /** Returns the approximate encoded size of the entries in a range of slots. Only the store's counters are read. */
    static long bytes(ShardStore store, int first, int last) {
        return store.dataBytes(first, last) + ENTRY_OVERHEAD_BYTES * store.countKeys(first, last);
    }

    /**
     * Returns the last slot of the longest range that starts at {@code first} and stays within the limits. Returns
     * {@code first - 1} if the first slot alone exceeds a limit. Only the store's counters are read.
     *
     * @param last the last slot to consider
     */
    static int measure(ShardStore store, int first, int last, long maxBytes, long maxEntries) {
        long bytes = 0;
        long entries = 0;
        for (int slot = first; slot <= last; slot++) {
            bytes += bytes(store, slot, slot);
            entries += store.countKeys(slot, slot);
            if (bytes > maxBytes || entries > maxEntries) {
                return slot - 1;
            }
        }
        return last;
    }
}
