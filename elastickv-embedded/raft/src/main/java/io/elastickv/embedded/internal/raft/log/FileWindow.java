package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads a file through a single fixed-size buffer, so that a corrupt length in the file cannot cause a large
 * allocation. This class is not thread-safe.
 */
final class FileWindow {

    private final ByteBuffer buffer;
    private @Nullable NodeFile file;
    private long start;
    private long readAheadEnd;

    public FileWindow(int bytes) {
        buffer = ByteBuffer.allocateDirect(bytes);
        buffer.limit(0);
    }

    /** Switches to {@code newFile} and discards the buffered bytes. */
    public void open(NodeFile newFile) {
        file = newFile;
        start = 0;
        readAheadEnd = Long.MAX_VALUE;
        buffer.limit(0);
    }

    /** Makes reads that start before the file offset {@code end} stop at that offset, instead of filling the buffer. */
    public void readAheadTo(long end) {
        readAheadEnd = end;
    }

    /** Returns the buffer to which the results of {@link #find} refer. */
    public ByteBuffer buffer() {
        return buffer;
    }

    /**
     * Loads the {@code length} bytes at {@code offset} into the buffer, unless they are already buffered.
     *
     * @return the position of the first byte in {@link #buffer()}, or -1 if the file ends before the last byte
     */
    public int find(long offset, int length) throws IOException {
        long index = offset - start;
        if (index < 0 || index + length > buffer.limit()) {
            fill(offset, length);
            if (buffer.limit() < length) {
                return -1;
            }
            return 0;
        }
        return (int) index;
    }

    /** Adds the {@code length} bytes at {@code offset} to {@code crc}. Returns false if the file is too short. */
    boolean updateCrc(CRC32C crc, long offset, long length) throws IOException {
        long done = 0;
        while (done < length) {
            int step = (int) Math.min(length - done, available(offset + done));
            if (step == 0) {
                return false;
            }
            int index = find(offset + done, step);
            crc.update(buffer.duplicate().limit(index + step).position(index));
            done += step;
        }
        return true;
    }

    /** Fills {@code target} with the bytes at {@code offset}. Returns false if the file is too short. */
    public boolean copy(long offset, byte[] target) throws IOException {
        int done = 0;
        while (done < target.length) {
            int step = Math.min(target.length - done, available(offset + done));
            if (step == 0) {
                return false;
            }
            int index = find(offset + done, step);
            buffer.get(index, target, done, step);
            done += step;
        }
        return true;
    }

    /**
     * Returns the number of buffered bytes from {@code offset} onward, or 0 at the end of the file. Reads from the file
     * if no such bytes are buffered.
     */
    public int available(long offset) throws IOException {
        int index = find(offset, 1);
        return index < 0 ? 0 : buffer.limit() - index;
    }

    private void fill(long offset, int needed) throws IOException {
        NodeFile source = file;
        if (source == null || needed > buffer.capacity()) {
            throw new IllegalStateException("cannot read " + needed + " bytes: no file is open, or the "
                    + buffer.capacity() + "-byte buffer is too small");
        }
        buffer.clear();
        if (offset < readAheadEnd) {
            buffer.limit((int) Math.max(needed, Math.min(buffer.capacity(), readAheadEnd - offset)));
        }
        start = offset;
        boolean complete = false;
        try {
            while (buffer.hasRemaining() && source.read(buffer, offset + buffer.position()) > 0) {
                // A read may return fewer bytes than requested.
            }
            complete = true;
        } finally {
            buffer.limit(complete ? buffer.position() : 0);
        }
    }
}
