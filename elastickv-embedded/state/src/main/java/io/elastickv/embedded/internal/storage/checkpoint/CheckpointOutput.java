package io.elastickv.embedded.internal.storage.checkpoint;

import io.elastickv.embedded.internal.codec.Varints;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.shared.Hashes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Writes the contents of a checkpoint's data file. The contents are a stream of bytes, which this class divides into
 * blocks that each have a checksum.
 *
 * <p>This class is not thread-safe.
 */
public final class CheckpointOutput implements EntrySink {

    private final NodeFile file;
    private final byte[] block;
    private final CRC32C blockChecksum = new CRC32C();
    private final CRC32C fileChecksum = new CRC32C();
    private int at = CheckpointFormat.BLOCK_HEADER_BYTES;
    private long position;
    private long contentBytes;
    private long synced;

    private long keyBytes;
    private long valueBytes;

    /**
     * Creates a writer and writes the file's header.
     *
     * @param buffer an array of {@link #BUFFER_BYTES} bytes, which the caller may reuse after {@link #finish}
     */
    CheckpointOutput(NodeFile file, byte[] buffer, int group, long index, CheckpointSource.Part part)
            throws IOException {
        this.file = file;
        this.block = buffer;
        byte[] header = header(group, index, part.kind(), part.slots(), part.lastChange());
        write(header, header.length);
    }

    static final int BUFFER_BYTES = CheckpointFormat.BLOCK_HEADER_BYTES + CheckpointFormat.MAX_BLOCK_BYTES;

    static byte[] header(int group, long index, CheckpointFile.Kind kind, SlotSpan slots, long lastChange) {
        ByteBuffer header = ByteBuffer.allocate(CheckpointFormat.FILE_HEADER_BYTES);
        header.putLong(kind.magic).putInt(CheckpointFormat.VERSION);
        header.putInt(group).putLong(index).putLong(lastChange);
        header.putShort((short) slots.first()).putShort((short) slots.last());
        header.position(CheckpointFormat.FILE_HEADER_BYTES - Integer.BYTES);
        header.putInt(Hashes.crc32c(header.array(), header.position()));
        return header.array();
    }

    /** Writes {@code value} as an unsigned LEB128 varint. */
    public void putVarint(long value) throws IOException {
        if (block.length - at >= Varints.MAX_BYTES) {
            at = Varints.put(block, at, value);
        } else {
            // The varint may continue in the next block.
            byte[] varint = new byte[Varints.MAX_BYTES];
            putBytes(varint, 0, Varints.put(varint, 0, value));
        }
    }

    /** Writes a range of {@code bytes} without a length prefix. */
    public void putBytes(byte[] bytes, int offset, int length) throws IOException {
        int from = offset;
        int rest = length;
        while (rest > 0) {
            if (at == block.length) {
                endBlock();
            }
            int part = Math.min(rest, block.length - at);
            System.arraycopy(bytes, from, block, at, part);
            at += part;
            from += part;
            rest -= part;
        }
    }

    @Override
    public void putEntry(byte[] key, byte[] value, long version, long expiresAtMillis) throws IOException {
        putVarint(key.length);
        putVarint(value.length);
        putVarint(version);
        putVarint(expiresAtMillis);
        putBytes(key, 0, key.length);
        putBytes(value, 0, value.length);
        keyBytes += key.length;
        valueBytes += Math.min(value.length, CheckpointFormat.SIZED_VALUE_BYTES);
    }

    /**
     * Syncs the file if at least {@link NodeFile#SYNC_STEP_BYTES} bytes have been written since the last sync.
     * {@link CheckpointWrite} writes a file in small steps, and calls this method between the steps.
     */
    void syncIfDue() throws IOException {
        if (position - synced >= NodeFile.SYNC_STEP_BYTES) {
            file.force(false);
            synced = position;
        }
    }

    /** Writes the buffered contents and the end marker, and syncs the file. */
    void finish() throws IOException {
        if (at > CheckpointFormat.BLOCK_HEADER_BYTES) {
            endBlock();
        }
        CheckpointFormat.LONG.set(block, CheckpointFormat.BLOCK_HEADER_BYTES, contentBytes);
        CheckpointFormat.INT.set(block, 0, 0);
        CheckpointFormat.INT.set(block, Integer.BYTES, crcOfBlock(CheckpointFormat.END_BYTES));
        write(block, CheckpointFormat.END_BYTES);
        file.force(true);
    }

    /** Returns the description of the file for the manifest. Must be called after {@link #finish}. */
    CheckpointFile describe(CheckpointSource.Part part, long number) {
        return new CheckpointFile(
                part.kind(),
                number,
                position,
                (int) fileChecksum.getValue(),
                part.slots(),
                part.lastChange(),
                part.keys(),
                keyBytes,
                valueBytes);
    }

    private void endBlock() throws IOException {
        CheckpointFormat.INT.set(block, 0, at - CheckpointFormat.BLOCK_HEADER_BYTES);
        CheckpointFormat.INT.set(block, Integer.BYTES, crcOfBlock(at));
        write(block, at);
        contentBytes += at - CheckpointFormat.BLOCK_HEADER_BYTES;
        at = CheckpointFormat.BLOCK_HEADER_BYTES;
    }

    /** Returns the checksum of the buffered block's length field and contents. */
    private int crcOfBlock(int end) {
        blockChecksum.reset();
        blockChecksum.update(block, 0, Integer.BYTES);
        blockChecksum.update(block, CheckpointFormat.BLOCK_HEADER_BYTES, end - CheckpointFormat.BLOCK_HEADER_BYTES);
        return (int) blockChecksum.getValue();
    }

    private void write(byte[] bytes, int length) throws IOException {
        fileChecksum.update(bytes, 0, length);
        ByteBuffer source = ByteBuffer.wrap(bytes, 0, length);
        while (source.hasRemaining()) {
            position += file.write(source, position);
        }
    }
}
