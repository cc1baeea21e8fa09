package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.Varints;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The exact locations of a run of consecutive entries of one Raft group within one segment file. Each location consists
 * of an offset and a length. The offset is measured from the first entry of the run. A {@link Builder} encodes a
 * location in about three bytes.
 */
final class EntryLocations {

    /**
     * Two log entries are read with a single system call if at most this many bytes lie between them. The value is
     * chosen so that a log with only one Raft group needs no extra calls. In such a log, at most a frame header and a
     * commit-index record separate two entries.
     */
    private static final int MAX_GAP_BYTES = 128;

    private final long[] starts = new long[SparseIndex.ENTRIES_PER_POINT];
    private final long[] ends = new long[SparseIndex.ENTRIES_PER_POINT];

    /** Decodes the result of {@link Builder#toBytes}. */
    EntryLocations(byte[] encoded) {
        ByteReader in = ByteReader.from(ByteBuffer.wrap(encoded));
        long end = 0;
        for (int i = 0; in.hasRemaining(); i++) {
            starts[i] = end + in.getVarint() * LogFormat.ALIGNMENT;
            end = starts[i] + in.getVarint() * LogFormat.ALIGNMENT;
            ends[i] = end;
        }
    }

    /** Returns the distance in bytes from the first entry to entry number {@code entry}. */
    long start(int entry) {
        return starts[entry];
    }

    /**
     * Returns the offset at which a disk read that starts at {@code entry} should end. The offset is measured from the
     * first entry, as in {@link #start}.
     *
     * <p>One read covers several consecutive entries. The read ends before the first large gap between entries, or
     * before the entry {@code limit}, whichever comes first.
     */
    long endOfRead(int entry, int limit) {
        int last = entry;
        while (last + 1 < limit && starts[last + 1] - ends[last] <= MAX_GAP_BYTES) {
            last++;
        }
        return ends[last];
    }

    /** Collects locations. Each is stored as two varints: the gap after the previous entry, and the length. */
    static final class Builder {

        private static final int MAX_LOCATION_BYTES = 2 * Varints.MAX_BYTES;

        private byte[] bytes = new byte[0];
        private int length;
        private long end;

        boolean isEmpty() {
            return length == 0;
        }

        /** Adds the next entry. An {@link OutOfMemoryError} leaves the builder unchanged. */
        void add(long position, long recordBytes) {
            if (bytes.length - length < MAX_LOCATION_BYTES) {
                bytes = Arrays.copyOf(bytes, 2 * length + MAX_LOCATION_BYTES);
            }
            putLength(isEmpty() ? 0 : position - end);
            putLength(recordBytes);
            end = position + recordBytes;
        }

        byte[] toBytes() {
            return Arrays.copyOf(bytes, length);
        }

        void clear() {
            length = 0;
        }

        private void putLength(long value) {
            length = Varints.put(bytes, length, value / LogFormat.ALIGNMENT);
        }
    }
}
