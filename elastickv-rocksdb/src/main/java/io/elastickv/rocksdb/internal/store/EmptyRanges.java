package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers some ranges that contain no rows. Until a compaction, RocksDB steps over each deleted row. A queue reads
 * from its beginning, so without this class every read would step over all messages that were consumed recently. Not
 * thread-safe.
 */
final class EmptyRanges {
    private static final int MAX_RANGES = 512;
    private static final int MAX_BOUND_BYTES = 512;

    /** Maps the start of each range to its exclusive end. The ranges neither overlap nor touch. */
    private final NavigableMap<byte[], byte[]> ranges = new TreeMap<>(KeyInterval.order(false));

    /** Returns the far end of the range that a cursor at a position would enter, or null if there is no such range. */
    byte @Nullable [] skip(byte[] position, boolean reverse) {
        Map.Entry<byte[], byte[]> range = reverse ? ranges.lowerEntry(position) : ranges.floorEntry(position);
        if (range == null) {
            return null;
        }
        int order = Arrays.compareUnsigned(position, range.getValue());
        return reverse ? (order <= 0 ? range.getKey() : null) : (order < 0 ? range.getValue() : null);
    }

    void add(byte[] from, byte[] to) {
        if (Arrays.compareUnsigned(from, to) >= 0 || Math.max(from.length, to.length) > MAX_BOUND_BYTES) {
            return;
        }
        byte[] start = Objects.requireNonNullElse(skip(from, true), from);
        byte[] end = Objects.requireNonNullElse(skip(to, false), to);
        ranges.subMap(start, end).clear();
        if (ranges.size() >= MAX_RANGES) {
            ranges.remove(Objects.requireNonNullElse(ranges.higherKey(start), ranges.firstKey()));
        }
        ranges.put(start, end);
    }

    /** Ends the range that contains a new row at that row. */
    void inserted(byte[] row) {
        if (skip(row, false) != null) {
            byte[] start = Objects.requireNonNull(ranges.floorKey(row));
            ranges.remove(start);
            add(start, row);
        }
    }
}
