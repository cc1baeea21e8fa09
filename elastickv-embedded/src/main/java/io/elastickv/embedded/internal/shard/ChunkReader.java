package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Reads the entries of a range of slots, in slot order, so that a merge can move them to another shard as one chunk.
 * May be called from any thread, and takes milliseconds.
 */
final class ChunkReader {

    private static final int KEYS_PER_READ = 256;

    /**
     * The maximum number of entries that a merge moves in one chunk. While the receiving shard inserts a chunk, all
     * other shards on the same event loop must wait. Inserting this many entries into off-heap storage takes about 0.3
     * s, almost regardless of their size.
     */
    private static final int MAX_ENTRIES = 150_000;

    private ChunkReader() {}

    /** Returns the entries of the given slots, which must be read-only. */
    static List<MergeChunk.Entry> read(ShardStore store, int first, int last) {
        List<MergeChunk.Entry> entries = new ArrayList<>();
        forEach(store, first, last, entry -> entries.add(entry));
        return entries;
    }

    /**
     * Determines how many slots, starting at {@code first}, a merge can move in one chunk. A chunk holds at most
     * {@link #MAX_ENTRIES} entries and normally at most {@code bytes} bytes. A chunk that consists of the first slot
     * alone may hold up to {@code mostBytes} bytes.
     *
     * @param last the last slot to consider
     * @return the last slot that fits, or {@code first - 1} if not even the first slot fits
     */
    static int measure(ShardStore store, int first, int last, long bytes, long mostBytes) {
        long[] sum = {0};
        int[] slot = {first};
        int[] fits = {last};
        int[] count = {0};
        forEach(store, first, last, entry -> {
            int of = KeySlot.of(entry.key());
            if (of != slot[0] && sum[0] > bytes) {
                // The first slot alone exceeds the target size, so the chunk consists of only that slot.
                fits[0] = slot[0];
                return false;
            }
            slot[0] = of;
            sum[0] += ByteWriter.sizeOf(entry);
            boolean enough = sum[0] > (of == first ? mostBytes : bytes) || ++count[0] > MAX_ENTRIES;
            if (enough) {
                fits[0] = of - 1;
            }
            return !enough;
        });
        return fits[0];
    }

    /** Passes entries to {@code visitor} until it returns false. */
    private static void forEach(ShardStore store, int first, int last, Predicate<MergeChunk.Entry> visitor) {
        int slot = first;
        KeyInterval unread = KeyInterval.ALL;
        while (slot <= last) {
            KeyInterval interval = unread;
            List<byte[]> keys = store.read(slot, reader -> reader.keys(interval, false, KEYS_PER_READ));
            for (byte[] key : keys) {
                StoredValue value = store.get(slot, key);
                if (value != null && !visitor.test(new MergeChunk.Entry(key, value))) {
                    return;
                }
            }
            boolean more = keys.size() == KEYS_PER_READ;
            unread = more ? unread.after(keys.get(keys.size() - 1)) : KeyInterval.ALL;
            slot += more ? 0 : 1;
        }
    }
}
