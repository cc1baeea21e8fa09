package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.ScanPosition;
import io.elastickv.embedded.internal.command.StoredValue;
import io.elastickv.embedded.internal.storage.ScanResult;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Reads the entries of a range of slots, in slot order, for a merge chunk. May be called from any thread, and takes
 * milliseconds.
 */
final class ChunkReader {

    /** Pages are large because each page scans the whole bucket again. */
    private static final int KEYS_PER_PAGE = 16_384;

    /** The scan ID for read-only slots. It lets later pages reuse the key snapshot of an earlier page. */
    private static final int FROZEN = 1;

    private static final int FRESH = 0;

    /**
     * The maximum number of entries in a merge chunk. All shards of an event loop wait while a chunk is inserted into
     * the store, which takes about 0.3 s for this many entries off the heap. The size of the entries hardly matters.
     */
    private static final int MAX_ENTRIES = 150_000;

    private ChunkReader() {}

    /** Returns the entries of the given slots, which must be read-only. */
    static List<MergeChunk.Entry> read(ShardStore store, int first, int last) {
        List<MergeChunk.Entry> entries = new ArrayList<>();
        forEach(store, first, last, FROZEN, entry -> entries.add(entry));
        return entries;
    }

    /**
     * Determines how many slots, starting at {@code first}, fit into one merge chunk of {@code bytes} bytes and
     * {@link #MAX_ENTRIES} entries.
     *
     * @param last the last slot to consider
     * @return the last slot that fits. If the first slot alone exceeds {@code bytes}, the result is {@code first} if
     *     that slot fits into {@code mostBytes}, and {@code first - 1} otherwise.
     */
    static int measure(ShardStore store, int first, int last, long bytes, long mostBytes) {
        long[] sum = {0};
        int[] slot = {first};
        int[] fits = {last};
        int[] count = {0};
        forEach(store, first, last, FRESH, entry -> {
            int of = KeySlot.of(entry.key());
            if (of != slot[0] && sum[0] > bytes) {
                fits[0] = slot[0]; // Only the first slot, which alone exceeds the target size.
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

    /** Passes entries to {@code visitor} until it returns false. Returns whether all entries were visited. */
    private static boolean forEach(
            ShardStore store, int first, int last, int scanId, Predicate<MergeChunk.Entry> visitor) {
        long order = ScanPosition.order(first, 0);
        long end = ScanPosition.order(last + 1, 0);
        while (order < end) {
            ScanResult page = store.scanAll(order, end, scanId, KEYS_PER_PAGE);
            for (byte[] key : page.keys()) {
                StoredValue value = store.get(KeySlot.of(key), key).value();
                if (value != null && !visitor.test(new MergeChunk.Entry(key, value))) {
                    return false;
                }
            }
            order = page.nextOrder();
        }
        return true;
    }
}
