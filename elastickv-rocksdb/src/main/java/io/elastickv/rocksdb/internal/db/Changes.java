package io.elastickv.rocksdb.internal.db;

import java.util.ArrayList;
import java.util.List;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** Changes of rows that a database applies atomically. Not thread-safe. */
public final class Changes {
    /** The approximate memory of a row in a write buffer, without its key and value. */
    private static final int ROW_BYTES = 32;

    private interface Change {
        void addTo(WriteBatch batch) throws RocksDBException;
    }

    private final List<Change> changes = new ArrayList<>(4);
    private long bytes;
    private int ranges;

    public void put(byte[] row, byte[] value) {
        changes.add(batch -> batch.put(row, value));
        bytes += ROW_BYTES + row.length + value.length;
    }

    public void delete(byte[] row) {
        changes.add(batch -> batch.delete(row));
        bytes += ROW_BYTES + row.length;
    }

    /** Deletes the rows from {@code from}, inclusive, to {@code to}, exclusive. */
    public void deleteRange(byte[] from, byte[] to) {
        changes.add(batch -> batch.deleteRange(from, to));
        ranges++;
        bytes += ROW_BYTES + from.length + to.length;
    }

    int ranges() {
        return ranges;
    }

    long bytes() {
        return bytes;
    }

    void addTo(WriteBatch batch) throws RocksDBException {
        for (Change change : changes) {
            change.addTo(batch);
        }
    }
}
