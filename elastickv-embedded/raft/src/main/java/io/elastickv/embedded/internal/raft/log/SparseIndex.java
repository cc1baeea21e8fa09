package io.elastickv.embedded.internal.raft.log;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A sparse index from a Raft group's entries to their positions in the node's log. Only some entries are indexed. An
 * indexed entry is called a <em>point</em> and takes 24 bytes. This class is not thread-safe.
 *
 * <p>The exact locations of the entries between two indexed entries are kept in the {@link LocationStore}. If those
 * locations are unavailable, a reader scans the file forward from the preceding indexed entry.
 *
 * <p>A new entry is added to the index once any of these amounts has been written since the last indexed entry:
 *
 * <ul>
 *   <li>128 entries by this group
 *   <li>64 KiB by this group
 *   <li>4 MiB by all groups together, which share the log
 * </ul>
 *
 * <p>A group's entry is always indexed if it is the group's first entry in a segment file, or if it overwrites a
 * conflicting Raft entry. A reader that scans forward from an indexed entry thus has an easy job. Up to the next
 * indexed entry, the group's entries are in the same file, have consecutive indexes, and do not overwrite each other.
 */
final class SparseIndex {

    static final int ENTRIES_PER_POINT = 128;
    static final int OWN_BYTES_PER_POINT = 64 << 10;
    static final int LOG_BYTES_PER_POINT = 4 << 20;

    /**
     * A position combines a segment number (27 bits) and an offset in that segment (36 bits); see {@link #position}.
     */
    private static final int OFFSET_BITS = 36;

    static final long MAX_SEQUENCE = (1L << (63 - OFFSET_BITS)) - 1;

    private long[] indexes = new long[4];
    private long[] positions = new long[4];

    /**
     * One {@link #store} handle for each indexed entry. The handle retrieves the exact locations of that entry and of
     * the unindexed entries that follow it.
     */
    private long[] handles = new long[4];

    private int size;
    private long bytesSincePoint;
    private final LocationStore store;

    /**
     * The file locations of the newest entries. This sparse index lists only some entries, so this field collects the
     * location of every entry from the last listed entry onward. When the index lists another entry, the collected
     * locations move to {@link #store}, and this field is cleared.
     */
    private final EntryLocations.Builder newest = new EntryLocations.Builder();

    SparseIndex(LocationStore store) {
        this.store = store;
    }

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
                newest.clear();
            }
        }
        if (replaces
                || newest.isEmpty()
                || index - indexes[size - 1] >= ENTRIES_PER_POINT
                || bytesSincePoint >= OWN_BYTES_PER_POINT
                || sequence(position) != sequence(positions[size - 1])
                || position - positions[size - 1] >= LOG_BYTES_PER_POINT) {
            if (!newest.isEmpty()) {
                handles[size - 1] = store.add(newest.toBytes(), sequence(positions[size - 1]));
                newest.clear();
            }
            if (size == indexes.length) {
                resize(0, size + (size >> 1));
            }
            newest.add(position, bytes);
            indexes[size] = index;
            positions[size] = position;
            size++;
            bytesSincePoint = 0;
        } else {
            newest.add(position, bytes);
        }
        bytesSincePoint += bytes;
    }

    /**
     * Resizes the arrays, and keeps only the indexed entries from array position {@code from} onward. An
     * {@link OutOfMemoryError} leaves the index unchanged.
     */
    private void resize(int from, int capacity) {
        long[] newIndexes = Arrays.copyOfRange(indexes, from, from + capacity);
        long[] newPositions = Arrays.copyOfRange(positions, from, from + capacity);
        handles = Arrays.copyOfRange(handles, from, from + capacity);
        indexes = newIndexes;
        positions = newPositions;
        size -= from;
    }

    /**
     * Removes the indexed positions that are not needed to find the entries from {@code index} onward. The group must
     * have an entry at {@code index}.
     */
    void dropBefore(long index) {
        int drop = floor(index);
        if (drop > 0) {
            int left = size - drop;
            resize(drop, Math.max(4, left + (left >> 1)));
        }
    }

    void clear() {
        size = 0;
        bytesSincePoint = 0;
        newest.clear();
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
        return new Points(
                Arrays.copyOfRange(indexes, first, end),
                Arrays.copyOfRange(positions, first, end),
                Arrays.copyOfRange(handles, first, end),
                end == size && !newest.isEmpty() ? newest.toBytes() : null);
    }

    private int floor(long index) {
        int found = Arrays.binarySearch(indexes, 0, size, index);
        return found >= 0 ? found : -found - 2;
    }

    /**
     * A copy of a range of the index.
     *
     * @param newest the locations of the entries from the last indexed entry (point) onward, or null if those locations
     *     are in the {@link LocationStore}
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Points(long[] indexes, long[] positions, long[] handles, byte @Nullable [] newest) {

        /**
         * Returns the exact file locations of all entries from one point of the sparse index up to the next point. A
         * point is an entry that the index lists. Returns null if the locations are not available. This method may read
         * a file.
         */
        @Nullable
        EntryLocations locations(int point, LocationStore store) {
            byte[] encoded = point == handles.length - 1 && newest != null ? newest : store.get(handles[point]);
            return encoded == null ? null : new EntryLocations(encoded);
        }
    }
}
