package io.elastickv.embedded.internal.storage.checkpoint;

import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.shared.Hashes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Reads the contents of a checkpoint's data file. The checksum of each block is verified before any byte of the block
 * is returned. The checksum of the whole file is compared with the manifest only in {@link #expectEnd}.
 *
 * <p>This class is not thread-safe.
 */
public final class CheckpointInput {

    private final NodeFile file;
    private final String path;
    private final CheckpointFile expected;
    private final byte[] block = new byte[CheckpointOutput.BUFFER_BYTES];
    private final CRC32C blockChecksum = new CRC32C();
    private final CRC32C fileChecksum = new CRC32C();

    private int at;
    private int end;
    /** The offset of the next byte to read from the file. */
    private long position;

    private long contentBytes;
    private boolean atEnd;

    /** Creates a reader, and verifies the file's length and header. */
    CheckpointInput(NodeFile file, String path, int group, CheckpointFile expected) throws IOException {
        this.file = file;
        this.path = path;
        this.expected = expected;
        long size = file.size();
        if (size != expected.length()) {
            throw damagedAt(
                    Math.min(size, expected.length()),
                    "the file has " + size + " bytes, but the manifest lists " + expected.length());
        }
        readHeader(group);
    }

    private void readHeader(int group) throws IOException {
        int length = CheckpointFormat.FILE_HEADER_BYTES;
        read(0, length);
        int crcAt = length - Integer.BYTES;
        if ((long) CheckpointFormat.LONG.get(block, 0) != expected.kind().magic) {
            throw damagedAt(0, "the file does not start with the magic number for kind " + expected.kind());
        }
        int version = (int) CheckpointFormat.INT.get(block, 8);
        if (version != CheckpointFormat.VERSION) {
            throw damagedAt(
                    8,
                    "unsupported format version " + Integer.toUnsignedString(version) + "; the supported version is "
                            + CheckpointFormat.VERSION);
        }
        if ((int) CheckpointFormat.INT.get(block, crcAt) != Hashes.crc32c(block, crcAt)) {
            throw damagedAt(crcAt, "the checksum of the header is wrong");
        }
        ByteBuffer wanted = ByteBuffer.wrap(CheckpointOutput.header(
                group,
                (long) CheckpointFormat.LONG.get(block, 16),
                expected.kind(),
                expected.slots(),
                expected.lastChange()));
        int differs = wanted.mismatch(ByteBuffer.wrap(block, 0, length));
        if (differs >= 0) {
            throw damagedAt(differs, "the file belongs to a different group, bucket or checkpoint");
        }
    }

    /** Returns whether the file has unread contents. */
    public boolean hasMore() throws IOException {
        return at < end || nextBlock();
    }

    /** Reads one byte and returns it as an unsigned value. */
    public int getByte() throws IOException {
        if (at == end && !nextBlock()) {
            throw damaged("the file ends in the middle of a record");
        }
        return block[at++] & 0xff;
    }

    /** Reads a number that {@link CheckpointOutput#putVarint} wrote. */
    public long getVarint() throws IOException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            int next = getByte();
            value |= (long) (next & 0x7f) << shift;
            if (next < 0x80) {
                if ((next == 0 && shift > 0) || (shift == 63 && next > 1)) {
                    break;
                }
                return value;
            }
        }
        throw damaged("a number is malformed");
    }

    /** Reads a varint, and reports the file as damaged unless the value is between 0 and {@code max}, inclusive. */
    public long getNumber(long max) throws IOException {
        long value = getVarint();
        if (value < 0 || value > max) {
            throw damaged("found the number " + Long.toUnsignedString(value) + " where at most " + max + " is allowed");
        }
        return value;
    }

    /**
     * Reads a length for which the caller can safely allocate an array. Reports the file as damaged if the length
     * exceeds {@code max} or the remaining size of the file.
     */
    public int getLength(int max) throws IOException {
        long left = end - at + expected.length() - position;
        return (int) getNumber(Math.min(max, left));
    }

    /** Reads {@code length} bytes into a new array. The length must be a result of {@link #getLength}. */
    public byte[] getBytes(int length) throws IOException {
        byte[] bytes = new byte[length];
        int to = 0;
        while (to < length) {
            if (at == end && !nextBlock()) {
                throw damaged("the file ends in the middle of a record");
            }
            int part = Math.min(length - to, end - at);
            System.arraycopy(block, at, bytes, to, part);
            at += part;
            to += part;
        }
        return bytes;
    }

    /**
     * Returns an exception that reports invalid contents at the current read position. The caller throws the exception.
     */
    public CheckpointDamagedException damaged(String problem) {
        return damagedAt(position - (end - at), problem);
    }

    /** Reads all entries of a bucket file and passes them to {@code sink}. */
    void readEntries(CheckpointSink sink) throws IOException {
        while (hasMore()) {
            int keyLength = getLength(CommandLimits.MAX_KEY_BYTES);
            if (keyLength == 0) {
                throw damaged("an entry has an empty key");
            }
            int valueLength = getLength(CommandLimits.MAX_VALUE_BYTES);
            long version = getNumber(Long.MAX_VALUE);
            long expiresAtMillis = getNumber(Long.MAX_VALUE);
            sink.entry(expected, getBytes(keyLength), getBytes(valueLength), version, expiresAtMillis);
        }
    }

    /** Checks that all contents have been read and that the file's checksum matches the manifest. */
    void expectEnd() throws IOException {
        if (hasMore()) {
            throw damaged("the file contains more data than expected");
        }
        if ((int) fileChecksum.getValue() != expected.crc32c()) {
            throw damagedAt(0, "the file's checksum does not match the checksum in the manifest");
        }
    }

    /**
     * Checks the loaded entries against the manifest.
     *
     * @param misplaced the number of keys that were skipped because their slots do not belong to the file
     */
    public void expectKeys(long keys, long misplaced) throws IOException {
        if (misplaced > 0) {
            throw damaged("the file contains " + misplaced + " keys outside the slots " + expected.slots());
        }
        if (keys != expected.keys()) {
            throw damaged("the file contains " + keys + " keys, but the manifest lists " + expected.keys());
        }
    }

    /** Skips the remaining contents of the file, but still verifies their checksums. */
    public void skipRest() throws IOException {
        while (hasMore()) {
            at = end;
        }
    }

    private boolean nextBlock() throws IOException {
        if (atEnd) {
            return false;
        }
        long start = position;
        read(0, CheckpointFormat.BLOCK_HEADER_BYTES);
        int length = (int) CheckpointFormat.INT.get(block, 0);
        if (length < 0 || length > CheckpointFormat.MAX_BLOCK_BYTES) {
            throw damagedAt(start, "a block has the invalid length " + Integer.toUnsignedString(length));
        }
        read(CheckpointFormat.BLOCK_HEADER_BYTES, length == 0 ? Long.BYTES : length);
        blockChecksum.reset();
        blockChecksum.update(block, 0, Integer.BYTES);
        blockChecksum.update(block, CheckpointFormat.BLOCK_HEADER_BYTES, length == 0 ? Long.BYTES : length);
        if ((int) CheckpointFormat.INT.get(block, Integer.BYTES) != (int) blockChecksum.getValue()) {
            throw damagedAt(start, "the checksum of a block is wrong");
        }
        at = CheckpointFormat.BLOCK_HEADER_BYTES;
        end = at + length;
        contentBytes += length;
        if (length > 0) {
            return true;
        }
        if ((long) CheckpointFormat.LONG.get(block, at) != contentBytes) {
            throw damagedAt(start, "blocks are missing");
        }
        if (position != expected.length()) {
            throw damagedAt(position, "there are extra bytes after the end marker");
        }
        atEnd = true;
        return false;
    }

    private void read(int to, int length) throws IOException {
        ByteBuffer target = ByteBuffer.wrap(block, to, length);
        while (target.hasRemaining()) {
            int count = file.read(target, position);
            if (count < 0) {
                throw damagedAt(position, "the file is truncated");
            }
            position += count;
        }
        fileChecksum.update(block, to, length);
    }

    private CheckpointDamagedException damagedAt(long offset, String problem) {
        return new CheckpointDamagedException(path, offset, problem);
    }
}
