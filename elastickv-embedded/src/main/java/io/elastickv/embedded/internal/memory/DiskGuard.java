package io.elastickv.embedded.internal.memory;

import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Pool;
import io.elastickv.embedded.internal.storage.DiskSpace;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The part of a {@link MemoryGuard} that watches the free space of a node that stores its entries on disk. */
final class DiskGuard {
    /** A full node accepts writes again when its room exceeds the disk's reserve divided by this number. */
    private static final int RESUME_DIVISOR = 16;

    private final Supplier<DiskSpace> space;
    private final LongSupplier storedBytes;

    /**
     * The amount of data at which the disk became short of space. Eviction aims at this fixed amount, because the free
     * space grows only some time after a deletion.
     */
    private volatile long capacityBytes = Long.MAX_VALUE;

    DiskGuard(Supplier<DiskSpace> space, LongSupplier storedBytes) {
        this.space = space;
        this.storedBytes = storedBytes;
    }

    /** Measures the disk. Returns a description of the shortage, or null if the disk has room for more data. */
    @Nullable
    String poll(boolean wasFull) {
        DiskSpace now = space.get();
        if (!now.isShort()) {
            capacityBytes = Long.MAX_VALUE;
        } else if (capacityBytes == Long.MAX_VALUE) {
            capacityBytes = storedBytes() + Math.max(0, now.roomBytes()) / 2;
        }
        return now.roomBytes() > (wasFull ? now.reserveBytes() / RESUME_DIVISOR : 0)
                ? null
                : "The disk has " + (now.freeBytes() >> 20) + " MiB free, and " + (now.reserveBytes() >> 20)
                        + " MiB must stay free for the log and for compactions."
                        + " Delete data, add nodes, or enlarge the disk.";
    }

    long storedBytes() {
        return Math.max(0, storedBytes.getAsLong());
    }

    long capacityBytes() {
        return capacityBytes;
    }

    MemoryRoom room() {
        long room = space.get().roomBytes();
        return MemoryRoom.ofDisk(new Pool(room, Math.max(1, storedBytes() + room)));
    }

    MemoryInfo usage(String node, boolean full) {
        long stored = storedBytes();
        return new MemoryInfo(
                node, true, stored, stored, OptionalLong.of(room().process().limitBytes()), full);
    }
}
