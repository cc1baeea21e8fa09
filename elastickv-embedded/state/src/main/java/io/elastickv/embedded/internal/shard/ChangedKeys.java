package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.RemovedRange;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The keys that have changed in a range of slots and that a merge must therefore copy again. The apply thread adds the
 * changes, and the thread that reads the copy removes them. Thread-safe.
 *
 * <p>The memory is bounded. If too many changes accumulate, all are dropped and {@link #isComplete} becomes false.
 */
final class ChangedKeys {

    /** The approximate heap usage of one change, excluding its key. */
    private static final long CHANGE_OVERHEAD_BYTES = 100;

    private final int first;
    private final int last;
    private final long maxHeapBytes;

    /** The length of each changed key's value, in the order of the keys' first changes. */
    private final Map<ByteKey, Integer> keys = new LinkedHashMap<>();

    private final Queue<RemovedRange> ranges = new ArrayDeque<>();
    private long heapBytes;
    private long valueBytes;
    private boolean complete = true;

    public ChangedKeys(int first, int last, long maxHeapBytes) {
        this.first = first;
        this.last = last;
        this.maxHeapBytes = maxHeapBytes;
    }

    int first() {
        return first;
    }

    int last() {
        return last;
    }

    /** Records that a key was written or removed. Readers of the store must already be able to see the change. */
    synchronized void add(byte[] key, int valueLength) {
        if (complete) {
            Integer before = keys.put(new ByteKey(key), valueLength);
            valueBytes += valueLength - (before == null ? 0 : before);
            grow(before == null ? heapBytes(key) : 0);
        }
    }

    /** Records that an interval of keys was removed. Readers of the store must already be able to see the change. */
    synchronized void add(RemovedRange range) {
        if (complete) {
            ranges.add(range);
            grow(heapBytes(range));
        }
    }

    private void grow(long bytes) {
        heapBytes += bytes;
        if (heapBytes > maxHeapBytes) {
            drop();
        }
    }

    /** Drops all changes and ignores later changes. */
    synchronized void drop() {
        complete = false;
        keys.clear();
        ranges.clear();
        heapBytes = 0;
        valueBytes = 0;
    }

    /** Removes and returns the oldest removed interval, or returns null if there is none. */
    public synchronized @Nullable RemovedRange pollRange() {
        RemovedRange range = ranges.poll();
        heapBytes -= range == null ? 0 : heapBytes(range);
        return range;
    }

    /**
     * Removes and returns the oldest changed key. Returns null if there is none. Also returns null until
     * {@link #pollRange} has returned all deleted key ranges. A key may have been written after a range that contains
     * it was deleted, so the deletion must be sent before the key.
     */
    public synchronized byte @Nullable [] pollKey() {
        if (keys.isEmpty() || !ranges.isEmpty()) {
            return null;
        }
        Iterator<Map.Entry<ByteKey, Integer>> all = keys.entrySet().iterator();
        Map.Entry<ByteKey, Integer> oldest = all.next();
        byte[] key = oldest.getKey().bytes;
        valueBytes -= oldest.getValue();
        heapBytes -= heapBytes(key);
        all.remove();
        return key;
    }

    /** Returns the approximate number of bytes that the waiting changes will take to copy, or 0 if there are none. */
    public synchronized long backlogBytes() {
        return heapBytes + valueBytes;
    }

    /** Returns the number of changed keys that wait to be copied. */
    synchronized int keyCount() {
        return keys.size();
    }

    /** Returns whether no change has been dropped. */
    public synchronized boolean isComplete() {
        return complete;
    }

    private static long heapBytes(byte[] key) {
        return CHANGE_OVERHEAD_BYTES + key.length;
    }

    private static long heapBytes(RemovedRange range) {
        return CHANGE_OVERHEAD_BYTES + ByteWriter.sizeOf(range);
    }
}
