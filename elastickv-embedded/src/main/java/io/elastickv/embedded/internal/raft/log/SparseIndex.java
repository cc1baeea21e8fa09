package io.elastickv.embedded.internal.raft.log;

import java.util.Arrays;

/**
 * Maps some of a group's entries to their positions in the log. Each indexed entry is called a <em>point</em> and takes
 * 16 bytes. A reader finds any other entry by scanning forward from the preceding point. This class is not thread-safe.
 *
 * <p>A new entry is indexed as soon as one of these amounts has been written since the previous indexed entry: 64
 * entries of this group, 64 KiB of this group's records, or 4 MiB of the log that all groups share.
 *
 * <p>Two kinds of entries are always indexed: the group's first entry in each segment file, and any entry that replaces
 * another entry. The group's entries between two indexed entries are therefore consecutive, have not been replaced, and
 * are in the same segment.
 */
final class SparseIndex {

    static final int ENTRIES_PER_POINT = 64;
    static final int OWN_BYTES_PER_POINT = 64 << 10;
    static final int LOG_BYTES_PER_POINT = 4 << 20;

    /**
     * A position combines a segment number (27 bits) and an offset in that segment (36 bits); see {@link #position}.
     */
    private static final int OFFSET_BITS = 36;

    static final long MAX_SEQUENCE = (1L << (63 - OFFSET_BITS)) - 1;

    private long[] indexes = new long[4];
    private long[] positions = new long[4];
    private int size;
    private long bytesSincePoint;

    static long position(long sequence, long offset) {
        return sequence << OFFSET_BITS | offset;
    }

    static long sequence(long position) {
        return position >>> OFFSET_BITS;
    }

    static long offset(long position) {
        return position & (1L << OFFSET_BITS) - 1;
    }

    /**
     * Records that the entry {@code index} is stored at {@code position}. {@code replaces} is true if the entry
     * replaces an existing entry.
     */
    void add(long index, long position, long bytes, boolean replaces) {
        if (replaces) {
            while (size > 0 && indexes[size - 1] >= index) {
                size--;
            }
        }
        if (replaces
                || size == 0
                || index - indexes[size - 1] >= ENTRIES_PER_POINT
                || bytesSincePoint >= OWN_BYTES_PER_POINT
                || sequence(position) != sequence(positions[size - 1])
                || position - positions[size - 1] >= LOG_BYTES_PER_POINT) {
            if (size == indexes.length) {
                int capacity = size + (size >> 1);
                long[] moreIndexes = Arrays.copyOf(indexes, capacity);
                positions = Arrays.copyOf(positions, capacity);
                indexes = moreIndexes; // Assigned last, so that an OutOfMemoryError changes neither array.
            }
            indexes[size] = index;
            positions[size] = position;
            size++;
            bytesSincePoint = 0;
        }
        bytesSincePoint += bytes;
    }

    /**
     * Removes the indexed positions that are not needed to find the entries from {@code index} onward. The group must
     * have an entry at {@code index}.
     */
    void dropBefore(long index) {
        int drop = floor(index);
        if (drop > 0) {
            int left = size - drop;
            int capacity = Math.max(4, left + (left >> 1));
            long[] leftIndexes = Arrays.copyOf(Arrays.copyOfRange(indexes, drop, size), capacity);
            positions = Arrays.copyOf(Arrays.copyOfRange(positions, drop, size), capacity);
            indexes = leftIndexes; // Assigned last, so that an OutOfMemoryError changes neither array.
            size = left;
        }
    }

    void clear() {
        size = 0;
        bytesSincePoint = 0;
    }

    /** Returns the segment that contains the entry at {@code index}. The group must have an entry at that index. */
    long segmentOf(long index) {
        return sequence(positions[floor(index)]);
    }

    /** Returns the number of indexed entries. */
    int size() {
        return size;
    }

    /**
     * Returns the indexed positions that are needed to find the entries {@code from} to {@code to}. The group must have
     * an entry at {@code from}.
     */
    Points points(long from, long to) {
        int first = floor(from);
        int end = floor(to) + 1;
        return new Points(Arrays.copyOfRange(indexes, first, end), Arrays.copyOfRange(positions, first, end));
    }

    private int floor(long index) {
        int found = Arrays.binarySearch(indexes, 0, size, index);
        return found >= 0 ? found : -found - 2;
    }

    /** A copy of a range of the index. */
    @SuppressWarnings("ArrayRecordComponent")
    record Points(long[] indexes, long[] positions) {}
}
