package io.elastickv.redis.internal.stream;

import io.elastickv.embedded.internal.collection.CountedTree;
import io.elastickv.embedded.internal.collection.Thresholds;
import io.elastickv.redis.internal.command.syntax.Ascii;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Divides a stream into the blocks that approximate trimming removes as a whole. Redis stores a stream in nodes of a
 * configurable size, and {@code MAXLEN ~} removes only whole nodes. Blocks have the same boundaries as those nodes, so
 * trimming leaves the same entries as in Redis. Blocks have no influence on how entries are stored.
 *
 * <p>A tree holds the last ID of each full block. The open block, which receives new entries, is described in the
 * stream's metadata, so most additions do not change that tree.
 */
final class Blocks {

    static final int METADATA_BYTES = 2 * StreamId.BYTES + 3 * Integer.BYTES;

    /** The size at which a block is full regardless of the settings, so that the block's counters cannot overflow. */
    private static final int MAX_BYTES = 1 << 30;

    private static final int EMPTY_NODE_BYTES = 13;
    private static final byte[] NO_VALUE = new byte[0];

    private final CountedTree ends;
    private StreamId openFirst;
    private StreamId openLast;
    /** The number of entries that were added to the open block, including deleted ones; 0 if no block is open. */
    private int openEntries;

    private int openBytes;
    /** A hash of the field names of the open block's first entry. Redis does not store the same names again. */
    private int openNames;

    Blocks(CountedTree ends, ByteBuffer metadata) {
        this.ends = ends;
        openFirst = StreamId.read(metadata);
        openLast = StreamId.read(metadata);
        openEntries = metadata.getInt();
        openBytes = metadata.getInt();
        openNames = metadata.getInt();
    }

    void writeTo(ByteBuffer metadata) {
        openFirst.writeTo(metadata);
        openLast.writeTo(metadata).putInt(openEntries).putInt(openBytes).putInt(openNames);
    }

    long count() {
        return ends.size() + (openEntries > 0 ? 1 : 0);
    }

    /** Assigns a new entry to the open block, after starting a new block if the entry does not fit. */
    void add(StreamId id, List<byte[]> namesAndValues, Thresholds thresholds) {
        int fields = namesAndValues.size() / 2;
        int rawBytes = 0;
        int names = 1;
        int nameBytes = packedSize(fields);
        int valueBytes = 0;
        for (int i = 0; i < namesAndValues.size(); i += 2) {
            byte[] name = namesAndValues.get(i);
            byte[] value = namesAndValues.get(i + 1);
            rawBytes += name.length + value.length;
            names = 31 * names + Arrays.hashCode(name);
            nameBytes += packedSize(name);
            valueBytes += packedSize(value);
        }
        if (openEntries > 0 && isFull(rawBytes, thresholds)) {
            ends.put(openLast.encode(), NO_VALUE);
            openEntries = 0;
        }
        if (openEntries == 0) {
            openFirst = id;
            openNames = names;
            openBytes = EMPTY_NODE_BYTES + nameBytes;
        }
        openBytes += packedSize(0)
                + packedSize(id.millis() - openFirst.millis())
                + packedSize(id.sequence() - openFirst.sequence())
                + valueBytes
                + (names == openNames ? packedSize(fields + 3L) : nameBytes + packedSize(2L * fields + 4));
        openEntries++;
        openLast = id;
    }

    private boolean isFull(int addedBytes, Thresholds thresholds) {
        long maxBytes = thresholds.streamBlockBytes();
        long maxEntries = thresholds.streamBlockEntries();
        return (maxEntries > 0 && openEntries >= maxEntries)
                || (long) openBytes + addedBytes >= (maxBytes == 0 ? MAX_BYTES : Math.min(maxBytes, MAX_BYTES));
    }

    /**
     * Forgets the blocks that end before {@code cutoff}, or all blocks if {@code cutoff} is null. Returns the last ID
     * of the last forgotten block, or {@link StreamId#MIN} if no block was forgotten.
     */
    StreamId dropBefore(@Nullable StreamId cutoff) {
        StreamId last = StreamId.MIN;
        long full = cutoff == null ? ends.size() : ends.rank(cutoff.encode());
        if (full > 0) {
            last = end(full - 1);
            ends.removeRange(0, full);
        }
        if (openEntries > 0 && ends.size() == 0 && (cutoff == null || openLast.isBefore(cutoff))) {
            openEntries = 0;
            return openLast;
        }
        return last;
    }

    /** Forgets the block of a deleted entry if the stream has no other entry in that block. */
    void dropIfEmpty(StreamId deleted, Stream stream) {
        long index = ends.rank(deleted.encode());
        boolean open = index == ends.size();
        StreamId first = index == 0 ? StreamId.MIN : end(index - 1).next();
        if (!stream.range(first, open ? StreamId.MAX : end(index)).isEmpty()) {
            return;
        }
        if (open) {
            openEntries = 0;
        } else {
            ends.removeRange(index, index + 1);
        }
    }

    private StreamId end(long index) {
        return StreamId.atEndOf(ends.at(index).key());
    }

    /** Returns the bytes that a string occupies in a Redis node. */
    private static int packedSize(byte[] text) {
        long[] number = new long[1];
        if (Ascii.parseLong(text, number)) {
            return packedSize(number[0]);
        }
        return text.length + (text.length < 64 ? 2 : text.length < 126 ? 3 : 4);
    }

    /** Returns the bytes that an integer occupies in a Redis node. */
    private static int packedSize(long number) {
        if (number >= 0 && number < 128) {
            return 2;
        }
        int bits = Long.SIZE + 1 - Long.numberOfLeadingZeros(number < 0 ? ~number : number);
        return bits <= 13 ? 3 : bits <= 32 ? 2 + (bits + 7) / 8 : 10;
    }
}
