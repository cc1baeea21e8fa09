package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.backup.file.EntryBlock;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.heap.BatchSize;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A temporary file on the leader's disk that stores a shard's exported blocks until the exporting node fetches the
 * blocks. Not thread-safe.
 *
 * <p>The spool file keeps a slow exporting node from holding up the shard's replica. Once the shard's data is in the
 * file, the replica can release its copy-on-write view of the shard. The file is never synced, because the file is
 * useless after a restart.
 */
final class Spool implements AutoCloseable {

    /** The maximum size of one fetch response, unless a single block is larger. */
    static final int FETCH_BYTES = BatchSize.upTo(1 << 20);

    private record BlockLocation(long offset, int length, int entries, int crc) {}

    private final NodeFiles files;
    private final Path path;
    private final NodeFile file;
    private final List<BlockLocation> places = new ArrayList<>();
    private long end;
    private long entries;
    private boolean closed;

    Spool(NodeFiles files, Path path) throws IOException {
        this.files = files;
        this.path = path;
        this.file = files.openForWriting(path);
    }

    void add(EntryBlock block) throws IOException {
        ByteBuffer bytes = block.payload().duplicate().position(0);
        places.add(new BlockLocation(end, bytes.remaining(), block.entries(), block.crc()));
        while (bytes.hasRemaining()) {
            end += file.write(bytes, end);
        }
        entries += block.entries();
    }

    long blocks() {
        return places.size();
    }

    long entries() {
        return entries;
    }

    /** Returns the available blocks from number {@code first} on, up to the size limit of one fetch response. */
    List<EntryBlock> read(long first) throws IOException {
        List<EntryBlock> blocks = new ArrayList<>();
        int bytes = 0;
        for (long i = Math.max(0, first); i < places.size(); i++) {
            BlockLocation place = places.get((int) i);
            if (!blocks.isEmpty() && bytes + place.length > FETCH_BYTES) {
                break;
            }
            bytes += place.length;
            blocks.add(new EntryBlock(place.entries, place.crc, read(place)));
        }
        return blocks;
    }

    private ByteBuffer read(BlockLocation place) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(place.length);
        while (bytes.hasRemaining()) {
            if (file.read(bytes, place.offset + bytes.position()) < 0) {
                throw new IOException(path + " is truncated at offset " + (place.offset + bytes.position()));
            }
        }
        return bytes.flip();
    }

    /** Deletes the file. Idempotent. */
    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            try {
                file.close();
            } finally {
                files.delete(path);
            }
        }
    }
}
