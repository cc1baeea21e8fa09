package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.shared.Hashes;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Defines version 2 of the log's on-disk format, which {@code docs/formats.md} describes. Tests compare the format with
 * fixed, expected bytes. All numbers are big-endian. The checksum is CRC-32C (Castagnoli, RFC 3720), which the JVM
 * computes with a hardware instruction.
 */
public final class LogFormat {

    public static final int VERSION = 2;

    /** The bytes "EKVWAL\r\n". The line ending detects a file that was transferred in text mode. */
    static final long SEGMENT_MAGIC = 0x454b5657414c0d0aL;

    /**
     * The number of bytes that are reserved for the header of a segment file. The value equals the largest disk sector
     * size in common use, so the header shares no sector with other data. As a result, appending to the segment never
     * rewrites a sector that holds the header.
     */
    public static final int SEGMENT_HEADER_BYTES = 4096;

    /** The number of bytes of the header's block that are in use. */
    public static final int SEGMENT_HEADER_USED = 64;

    /**
     * Marks a segment that reuses the file of a freed segment. The bytes after the last frame are stale data, not
     * zeros.
     */
    static final int FLAG_RECYCLED = 1;

    /** The bytes "EKVF". */
    static final int FRAME_MAGIC = 0x454b5646;

    public static final int FRAME_HEADER_BYTES = 40;
    public static final int RECORD_HEADER_BYTES = 32;

    /**
     * Frames and records begin at multiples of this value, so a search for a frame can advance in steps of this size.
     */
    public static final int ALIGNMENT = 8;

    public static final byte RECORD_ENTRY = 1;
    public static final byte RECORD_HARD_STATE = 2;
    public static final byte RECORD_COMMIT = 3;
    public static final byte RECORD_BASE = 4;
    public static final byte RECORD_REMOVED = 5;
    public static final byte RECORD_MEMORY = 6;

    /**
     * Records of the kinds {@code RECORD_START} and {@code RECORD_MARK} describe the whole node, not one Raft group.
     */
    public static final byte RECORD_START = 7;

    public static final byte RECORD_MARK = 8;

    /**
     * {@code BASE_KEEPS_SUFFIX} marks a compaction record that keeps the entries after the compacted index.
     * {@code BASE_REPLACES_ALL} marks a compaction record that discards them. The value is stored in one byte of the
     * record header. In a log entry's record, that byte holds the entry's kind.
     */
    static final byte BASE_KEEPS_SUFFIX = 0;

    public static final byte BASE_REPLACES_ALL = 1;
    static final byte MEMORY_RECOVERED = 0;
    public static final byte MEMORY_LOST = 1;
    public static final byte MARK_OPENED_FSYNC = 0;
    public static final byte MARK_OPENED_MEMORY = 1;
    public static final byte MARK_CLOSED = 2;
    public static final byte MARK_CONTINUED = 3;

    /**
     * A flag that is stored in the record count of a frame (the records of one log write). The flag means that all
     * earlier frames were durable when this frame was written.
     */
    public static final int FRAME_BARRIER = 1 << 31;

    /**
     * {@code VOTE_NONE} and {@code VOTE_PRESENT} specify whether a term-and-vote record contains a vote. The value is
     * stored in one byte of the record's header. In the record of a log entry, the same byte holds the entry's kind.
     */
    static final byte VOTE_NONE = 0;

    public static final byte VOTE_PRESENT = 1;

    public static final int MAX_RECORD_BYTES = 1 << 29;

    /** The maximum size of a batch. A batch must fit into one frame, whose length is an {@code int}. */
    public static final long MAX_BATCH_BYTES = 1L << 30;

    public static final long MAX_SEGMENT_BYTES = 16L << 30;

    /** The sequence number of the first segment. */
    public static final long FIRST_SEGMENT = 1;

    private static final String SUFFIX = ".wal";
    private static final String SPARE_SUFFIX = ".spare";

    private LogFormat() {}

    /**
     * The header of a segment. Each segment has a random number, called the salt, which distinguishes its data from
     * stale data in a reused file.
     *
     * @param previousEnd the offset at which the previous segment's last frame ends, or 0 in the first segment
     * @param previousSalt the salt of the previous segment, or 0 in the first segment
     * @param start the oldest segment that was still needed when this segment was created
     */
    public record SegmentHeader(
            long sequence, long salt, long previousEnd, long previousSalt, long start, boolean recycled) {}

    public static String fileName(long sequence) {
        return String.format("%016x%s", sequence, SUFFIX);
    }

    /** Returns the name of a spare file, which is a new or freed file that will become a segment. */
    public static String spareName(long sequence) {
        return String.format("%016x%s", sequence, SPARE_SUFFIX);
    }

    /** Returns the sequence number in a segment's file name, or -1 if the name is not that of a segment. */
    public static long sequence(String fileName) {
        return number(fileName, SUFFIX);
    }

    /** Returns whether the name is that of a spare file. */
    public static boolean isSpare(String fileName) {
        return number(fileName, SPARE_SUFFIX) >= 0;
    }

    private static long number(String fileName, String suffix) {
        if (fileName.length() != 16 + suffix.length() || !fileName.endsWith(suffix)) {
            return -1;
        }
        try {
            long sequence = Long.parseLong(fileName, 0, 16, 16);
            return fileName.equals(String.format("%016x%s", sequence, suffix)) ? sequence : -1;
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /** Writes the header's fields and checksum to the start of {@code block}. */
    public static void putSegmentHeader(ByteBuffer block, SegmentHeader header, CRC32C crc) {
        block.putLong(0, SEGMENT_MAGIC);
        block.putInt(8, VERSION);
        block.putInt(12, header.recycled ? FLAG_RECYCLED : 0);
        block.putLong(16, header.sequence);
        block.putLong(24, header.salt);
        block.putLong(32, header.previousEnd);
        block.putLong(40, header.previousSalt);
        block.putLong(48, header.start);
        block.putInt(60, Hashes.crc32c(crc, block, 0, 60));
    }

    /**
     * Returns the header at the start of {@code block}, or null if the header is incomplete or corrupt.
     *
     * @throws LogFormatException if the header is intact but has an unsupported version or flags
     */
    public static @Nullable SegmentHeader segmentHeader(ByteBuffer block, Path file, CRC32C crc) {
        if (block.limit() < SEGMENT_HEADER_USED
                || block.getLong(0) != SEGMENT_MAGIC
                || block.getInt(60) != Hashes.crc32c(crc, block, 0, 60)) {
            return null;
        }
        int version = block.getInt(8);
        int flags = block.getInt(12);
        if (version != VERSION || (flags & ~FLAG_RECYCLED) != 0) {
            throw LogFormatException.version(file, version, flags);
        }
        return new SegmentHeader(
                block.getLong(16),
                block.getLong(24),
                block.getLong(32),
                block.getLong(40),
                block.getLong(48),
                (flags & FLAG_RECYCLED) != 0);
    }

    /** Appends a frame's header to {@code target}; {@code records} may have {@link #FRAME_BARRIER} set. */
    public static void putFrameHeader(
            ByteBuffer target, int recordsLength, int records, SegmentHeader segment, long offset, CRC32C crc) {
        int start = target.position();
        target.putInt(FRAME_MAGIC);
        target.putInt(recordsLength);
        target.putLong(segment.sequence);
        target.putLong(offset);
        target.putLong(segment.salt);
        target.putInt(records);
        target.putInt(Hashes.crc32c(crc, target, start, 36));
    }

    /**
     * Returns whether {@code buffer} has, at {@code index}, a valid frame header for the given segment and file offset.
     */
    public static boolean isFrameHeader(ByteBuffer buffer, int index, long sequence, long offset, CRC32C crc) {
        return buffer.getInt(index) == FRAME_MAGIC
                && buffer.getLong(index + 8) == sequence
                && buffer.getLong(index + 16) == offset
                && buffer.getInt(index + 36) == Hashes.crc32c(crc, buffer, index, 36)
                && buffer.getInt(index + 4) >= 0
                && buffer.getInt(index + 4) % ALIGNMENT == 0;
    }

    /** Returns the size on disk of a record with the given payload length. */
    public static long recordBytes(long payloadLength) {
        return RECORD_HEADER_BYTES + (payloadLength + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    }

    /**
     * Returns the mask that is XORed into each record's checksum. The mask is derived from the segment's salt, a random
     * number that changes each time a file is reused.
     *
     * <p>Mixing a random number into the checksums keeps recovery from accepting old records that remain in a reused
     * file. If a crash interrupts a write, an intact old record may lie exactly where a new record was expected. The
     * old record's checksum was computed with a different random number, so the record fails the check.
     */
    public static int recordMask(long salt) {
        return Long.hashCode(salt);
    }
}
