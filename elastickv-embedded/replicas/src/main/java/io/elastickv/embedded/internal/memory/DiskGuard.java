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

    /** The log and the compactions of a small store need at most this much space beyond the size of the data. */
    private static final long SMALL_RESERVE_BYTES = 64 << 20;

    /** The time after which deleted data should have released its space. */
    private static final long RELEASE_NANOS = 30_000_000_000L;

    private volatile Supplier<DiskSpace> space;
    private final LongSupplier nanos;
    private long fullSinceNanos;
    private final LongSupplier storedBytes;

    /**
     * The amount of data at which eviction aims. The amount falls only if the disk stays full, because the free space
     * grows only some time after a deletion.
     */
    private volatile long capacityBytes = Long.MAX_VALUE;

    DiskGuard(Supplier<DiskSpace> space, LongSupplier storedBytes, LongSupplier nanos) {
        this.nanos = nanos;
        this.space = space;
        this.storedBytes = storedBytes;
    }

    /** Uses the given measurement from now on, so that no caller waits for a disk that hangs. */
    void measured(DiskSpace latest) {
        space = () -> latest;
    }

    /** Returns the disk with a reserve that fits the data, because other programs may own most of a large disk. */
    private DiskSpace space() {
        return space.get().withReserveOfAtMost(SMALL_RESERVE_BYTES + storedBytes());
    }

    /** Checks the disk. Returns a description of the shortage, or null if the disk has room for more data. */
    @Nullable
    String poll(boolean wasFull) {
        DiskSpace now = space();
        boolean staysFull = wasFull && nanos.getAsLong() - fullSinceNanos > RELEASE_NANOS;
        if (!wasFull || staysFull) {
            fullSinceNanos = nanos.getAsLong();
        }
        long fittingBytes = storedBytes() + now.roomBytes();
        if (!now.isShort()) {
            capacityBytes = Long.MAX_VALUE;
        } else if (capacityBytes == Long.MAX_VALUE) {
            capacityBytes = storedBytes() + Math.max(0, now.roomBytes()) / 2;
        } else if (staysFull) {
            capacityBytes = Math.min(capacityBytes, Math.max(0, fittingBytes - now.reserveBytes() / RESUME_DIVISOR));
        } else {
            capacityBytes = Math.max(capacityBytes, fittingBytes - now.reserveBytes() / 2);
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
        long room = space().roomBytes();
        return MemoryRoom.ofDisk(new Pool(room, Math.max(1, storedBytes() + room)));
    }

    MemoryInfo usage(String node, boolean full) {
        long stored = storedBytes();
        return new MemoryInfo(
                node, true, stored, stored, OptionalLong.of(room().process().limitBytes()), full);
    }
}
