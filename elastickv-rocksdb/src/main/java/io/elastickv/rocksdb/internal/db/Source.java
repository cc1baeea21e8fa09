package io.elastickv.rocksdb.internal.db;

import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a database. The reads obey {@link CachedReads}, and report failures as {@link StorageException}.
 */
public interface Source {
    /** Returns the value of a row, or null if there is no such row. */
    byte @Nullable [] get(byte[] row);

    /**
     * Opens a cursor on the rows from {@code from}, inclusive, to {@code to}, exclusive.
     *
     * @param bulk whether the caller reads much data once, which should not displace the cached data
     */
    Cursor cursor(byte[] from, byte[] to, boolean bulk);

    /** A consistent snapshot of a database. Any thread may close the snapshot at any time. */
    interface Pinned extends Source, AutoCloseable {
        /** Returns RocksDB's number of the last write in the snapshot. */
        long sequence();

        @Override
        void close();
    }
}
