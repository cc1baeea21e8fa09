package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.backup.file.BackupEncoder;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/**
 * A backup that is read directly from the leaders' snapshots, without a local file. A meeting place needs a stream's
 * length in advance, so the snapshots are first read once to measure the backup. The leaders discard the snapshots when
 * this object is closed, or when nothing has been read for 30 seconds. Not thread-safe.
 */
public final class StreamedBackup implements AutoCloseable {

    private final String clusterId;
    private final long takenMillis;
    private final CutReader first;
    private final Supplier<CutReader> readers;
    private long length;

    private StreamedBackup(String clusterId, long takenMillis, CutReader first, Supplier<CutReader> readers) {
        this.clusterId = clusterId;
        this.takenMillis = takenMillis;
        this.first = first;
        this.readers = readers;
    }

    /** Reads a cut with the reader {@code first}. {@code readers} supplies further readers of the same cut. */
    static StreamedBackup measure(String clusterId, long takenMillis, CutReader first, Supplier<CutReader> readers)
            throws ExportFailedException, InterruptedException {
        StreamedBackup backup = new StreamedBackup(clusterId, takenMillis, first, readers);
        try {
            Content content = backup.new Content(first);
            while (content.fill()) {
                backup.length += content.pieces.remove().remaining();
            }
            return backup;
        } catch (ExportFailedException | InterruptedException | RuntimeException | Error e) {
            backup.close();
            throw e;
        }
    }

    /** Returns the time of the snapshots, in milliseconds since 1970. */
    public long takenMillis() {
        return takenMillis;
    }

    /** Returns the number of bytes of the backup. */
    public long length() {
        return length;
    }

    /** Returns the bytes of a backup file. A read fails if a leader has lost its snapshot. */
    public InputStream open() {
        return new Content(readers.get());
    }

    @Override
    public void close() {
        first.releaseAll();
    }

    private final class Content extends InputStream {
        private final CutReader reader;
        private final BackupEncoder encoder;
        private final Deque<ByteBuffer> pieces = new ArrayDeque<>();

        Content(CutReader reader) {
            this.reader = reader;
            this.encoder = new BackupEncoder(clusterId, takenMillis, reader.shards());
            pieces.add(encoder.header());
        }

        /** Waits until there is a piece. Returns false at the end of the backup. */
        boolean fill() throws ExportFailedException, InterruptedException {
            while (pieces.isEmpty() && reader.hasNext()) {
                CutReader.Batch batch = reader.next();
                batch.blocks()
                        .forEach(block ->
                                pieces.addAll(encoder.block(batch.part().shard(), block)));
                if (!reader.hasNext()) {
                    pieces.addAll(encoder.end(reader.finished()));
                }
            }
            return !pieces.isEmpty();
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int most) throws IOException {
            try {
                if (!fill()) {
                    return most == 0 ? 0 : -1;
                }
            } catch (ExportFailedException e) {
                throw new IOException(e.getMessage(), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the thread was interrupted");
            }
            ByteBuffer piece = pieces.element();
            int count = Math.min(most, piece.remaining());
            piece.get(target, offset, count);
            if (!piece.hasRemaining()) {
                pieces.remove();
            }
            return count;
        }
    }
}
