package io.elastickv.embedded.internal.storage;

import java.nio.file.Path;

/** The size and the free space of the file system on which a node stores entries. */
public record DiskSpace(long totalBytes, long freeBytes) {
    private static final long MAX_RESERVE_BYTES = 2L << 30;

    /** Measures the file system of a directory. A file system that cannot be measured counts as unlimited. */
    public static DiskSpace of(Path directory) {
        long total = directory.toFile().getTotalSpace();
        return total <= 0
                ? new DiskSpace(Long.MAX_VALUE / 4, Long.MAX_VALUE / 4)
                : new DiskSpace(total, directory.toFile().getUsableSpace());
    }

    /**
     * Returns the space that new data must leave free, because deleting data needs space for the log and compactions.
     */
    public long reserveBytes() {
        return Math.min(totalBytes / 4, MAX_RESERVE_BYTES);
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
