package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.storage.DiskStorage;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Holds the shards of an export on the heap, or on the disk storage after the heap was too small. Not thread-safe. */
final class ExportStorage implements LogReplay.Host, AutoCloseable {
    private static final String NAME = "export";
    private static final long DISK_CACHE_BYTES = 64L << 20;

    /** A shard does not fit into the part of the heap that data may use. */
    static final class HeapFullException extends IOException {
        private static final long serialVersionUID = 1L;

        HeapFullException(String shortage) {
            super("a shard does not fit into the heap: the export " + shortage);
        }
    }

    private final MemoryGuard heap = MemoryGuard.of(NAME, StorageKind.HEAP, null);
    private @Nullable DiskStorage disk;

    /** Puts all further shards into a directory, or explains the shortage if the disk storage is unavailable. */
    void switchToDisk(Path directory, HeapFullException shortage) throws IOException {
        try {
            disk = DiskStorage.provider().open(NAME, directory, DISK_CACHE_BYTES);
        } catch (StorageException e) {
            throw new IOException(
                    shortage.getMessage() + ". Raise -Xmx, or let the export use the disk storage. " + e.getMessage(),
                    e);
        }
    }

    @Override
    public ShardStateMachine newMachine(int group) {
        SlotRanges any = SlotRanges.of(0, 0);
        return disk == null
                ? ShardStateMachine.create(group, 1, any, StorageKind.HEAP, StorageOptions.DEFAULTS)
                : new ShardStateMachine(group, 1, any, disk.newStore(0, 0), SessionLimits.FIRST);
    }

    @Override
    public void checkRoom(long entries, long bytes) throws IOException {
        DataSize size = new DataSize(entries, bytes, 0);
        MemoryRoom room = heap.room();
        if (disk == null && !room.fits(size, MemoryRoom.Margin.NONE)) {
            throw new HeapFullException(room.describeShortage(size));
        }
    }

    @Override
    public void close() {
        if (disk != null) {
            disk.close();
        }
    }
}
