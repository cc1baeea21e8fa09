package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.backup.BackupProtocol.Fetched;
import io.elastickv.embedded.internal.backup.file.EntryBlock;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Reads the blocks of a snapshot on disk when the exporting node asks for them, so that the leader needs no space for a
 * copy of the shard. The window keeps only the blocks that the exporting node may not have received yet. Not
 * thread-safe.
 */
final class BlockWindow {

    /** Bounds the time of one request, even if the export skips most entries. */
    private static final int MAX_STEPS = 32;

    private final BlockSource source;
    private final Deque<EntryBlock> blocks = new ArrayDeque<>();
    /** The number of the first element of {@link #blocks}. */
    private long start;

    private long entries;
    private boolean complete;

    BlockWindow(BlockSource source) {
        this.source = source;
    }

    /** Returns some of the blocks from number {@code first} on. The result may have no block although more follow. */
    Fetched fetch(long first) throws IOException {
        if (first < start) {
            source.rewind();
            blocks.clear();
            start = 0;
            entries = 0;
            complete = false;
        }
        dropBefore(first);
        for (int step = 0; step < MAX_STEPS && !complete && fitting().size() == blocks.size(); step++) {
            complete = !source.step(block -> {
                blocks.add(block);
                entries += block.entries();
            });
            dropBefore(first);
        }
        List<EntryBlock> response = fitting();
        long total = start + blocks.size();
        if (complete && response.size() == blocks.size()) {
            // The last blocks of all shards together could fill the heap. A repeated request rewinds the source.
            dropBefore(total);
        }
        return new Fetched(complete, total, entries, response);
    }

    private void dropBefore(long first) {
        for (; start < first && !blocks.isEmpty(); start++) {
            blocks.remove();
        }
    }

    /** Returns the first blocks that fit into one response. */
    private List<EntryBlock> fitting() {
        List<EntryBlock> fitting = new ArrayList<>();
        long bytes = 0;
        for (EntryBlock block : blocks) {
            bytes += block.payload().limit();
            if (bytes > Spool.FETCH_BYTES && !fitting.isEmpty()) {
                break;
            }
            fitting.add(block);
        }
        return fitting;
    }
}
