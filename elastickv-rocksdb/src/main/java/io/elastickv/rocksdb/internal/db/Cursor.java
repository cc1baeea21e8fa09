package io.elastickv.rocksdb.internal.db;

import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** Iterates over a range of rows. A move returns the key of the new row, or null at the end. Not thread-safe. */
public final class Cursor implements AutoCloseable {
    private static final int BULK_READ_BYTES = 64 << 10;

    private final Slice from;
    private final Slice to;
    private final ReadOptions options;
    private final RocksIterator iterator;
    private final Function<RocksDBException, RuntimeException> failures;
    private final Runnable onClose;

    Cursor(
            RocksDB db,
            ReadOptions base,
            byte[] from,
            byte[] to,
            boolean bulk,
            Function<RocksDBException, RuntimeException> failures,
            Runnable onClose) {
        this.from = new Slice(from);
        this.to = new Slice(to);
        this.options = new ReadOptions(base).setIterateLowerBound(this.from).setIterateUpperBound(this.to);
        if (bulk) {
            options.setFillCache(false).setReadaheadSize(BULK_READ_BYTES);
        }
        this.iterator = db.newIterator(options);
        this.failures = failures;
        this.onClose = onClose;
    }

    /** Moves to the first row at or after {@code position}, or in reverse to the last row before {@code position}. */
    public byte @Nullable [] seek(byte[] position, boolean reverse) {
        if (!reverse) {
            iterator.seek(position);
            return row();
        }
        iterator.seekForPrev(position);
        byte[] row = row();
        return Arrays.equals(row, position) ? step(true) : row;
    }

    /** Moves to the next or the previous row. The cursor must be at a row. */
    public byte @Nullable [] step(boolean reverse) {
        if (reverse) {
            iterator.prev();
        } else {
            iterator.next();
        }
        return row();
    }

    /** Returns the value of the current row. */
    public byte[] value() {
        return iterator.value();
    }

    private byte @Nullable [] row() {
        if (iterator.isValid()) {
            return iterator.key();
        }
        try {
            iterator.status();
            return null;
        } catch (RocksDBException e) {
            throw failures.apply(e);
        }
    }

    @Override
    public void close() {
        iterator.close();
        options.close();
        from.close();
        to.close();
        onClose.run();
    }
}
