package io.elastickv.embedded.internal.storage;

import java.nio.file.FileSystems;
import java.nio.file.Path;

/** The size and the free space of the file system on which a node stores entries. */
public record DiskSpace(long totalBytes, long freeBytes) {
    private static final long MAX_RESERVE_BYTES = 2L << 30;
    private static final int RESERVE_DIVISOR = 4;
    private static final int SCALE_STEPS = 64;
    private static final DiskSpace UNLIMITED = new DiskSpace(Long.MAX_VALUE / 4, Long.MAX_VALUE / 4);

    /**
     * Measures the file system of a directory, which need not exist yet. A file system that cannot be measured counts
     * as unlimited.
     */
    public static DiskSpace of(Path directory) {
        if (!directory.getFileSystem().equals(FileSystems.getDefault())) {
            return UNLIMITED;
        }
        long total = directory.toFile().getTotalSpace();
        Path parent = directory.toAbsolutePath().getParent();
        if (total <= 0 && parent != null && !directory.toFile().exists()) {
            return of(parent);
        }
        return total <= 0 ? UNLIMITED : new DiskSpace(total, directory.toFile().getUsableSpace());
    }

    /**
     * Returns the space that new data must leave free, because deleting data needs space for the log and compactions.
     */
    public long reserveBytes() {
        return Math.min(totalBytes / RESERVE_DIVISOR, MAX_RESERVE_BYTES);
    }

    /** Returns this free space as a part of a file system that is small enough to need at most the given reserve. */
    public DiskSpace withReserveOfAtMost(long bytes) {
        return new DiskSpace(Math.min(totalBytes, RESERVE_DIVISOR * bytes), freeBytes);
    }

    /** Shrinks the size of a file or a buffer in proportion to the reserve, which is smaller on a disk below 8 GiB. */
    public long scale(long bytes) {
        return bytes / SCALE_STEPS * Math.max(1, SCALE_STEPS * reserveBytes() / MAX_RESERVE_BYTES);
    }

    /** Returns the free space beyond the reserve, which is negative if the disk is too full for new data. */
    public long roomBytes() {
        return freeBytes - reserveBytes();
    }

    /** Returns whether the free space is less than twice the reserve. */
    public boolean isShort() {
        return roomBytes() < reserveBytes();
    }
}
