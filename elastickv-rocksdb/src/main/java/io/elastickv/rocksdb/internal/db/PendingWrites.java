package io.elastickv.rocksdb.internal.db;

import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** Combines the changes of several commands into one write, which is cheaper in RocksDB. Thread-safe. */
final class PendingWrites implements AutoCloseable {
    private static final int MAX_BYTES = 32 << 10;

    private final RocksDB db;
    private final WriteOptions options;
    private volatile @Nullable WriteBatch batch;
    private long bytes;

    PendingWrites(RocksDB db, WriteOptions options) {
        this.db = db;
        this.options = options;
    }

    synchronized void add(Changes changes) throws RocksDBException {
        WriteBatch open = batch;
        if (open == null) {
            open = new WriteBatch(MAX_BYTES + (int) changes.bytes());
            batch = open;
        }
        changes.addTo(open);
        bytes += changes.bytes();
        if (bytes >= MAX_BYTES) {
            write();
        }
    }

    /** Writes the pending changes. Must precede every other use of the database. */
    void drain() throws RocksDBException {
        if (batch != null) {
            write();
        }
    }

    private synchronized void write() throws RocksDBException {
        WriteBatch open = batch;
        if (open != null) {
            db.write(options, open);
            close();
        }
    }

    @Override
    public synchronized void close() {
        WriteBatch open = batch;
        batch = null;
        bytes = 0;
        if (open != null) {
            open.close();
        }
    }
}
