package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.files.FileErrors;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.CorruptStoreException;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.NativeHeap;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/** The RocksDB database of one store. Thread-safe, even against {@link #close}. */
public final class Database implements Source, AutoCloseable {
    interface Call<T extends @Nullable Object> {
        T on(RocksDB db) throws RocksDBException;
    }

    interface Action {
        void on(RocksDB db) throws RocksDBException;
    }

    private final Databases node;
    private final RocksDB db;
    private final Path path;
    private final Flushes flushes;
    private final PendingWrites pending;
    private final References references;
    private final CacheAttempts attempts = new CacheAttempts();
    private volatile SlotSpan slots;
    private volatile @Nullable StorageException failure;

    Database(Databases node, RocksDB db, Path path, SlotSpan slots) {
        this.node = node;
        this.db = db;
        this.path = path;
        this.slots = slots;
        this.flushes = new Flushes(node, this);
        this.pending = new PendingWrites(db, node.tuning.writes);
        this.references = new References(() -> node.workers().execute(this::free));
    }

    public Flushes flushes() {
        return flushes;
    }

    SlotSpan slots() {
        return slots;
    }

    /** Sets the slots whose checkpoints become suspect if this database fails. */
    public void setSlots(SlotSpan span) {
        slots = span;
    }

    @Override
    public byte @Nullable [] get(byte[] row) {
        if (!CachedReads.areRequired()) {
            return this.<byte @Nullable []>call(rocks -> rocks.get(node.tuning.reads, row));
        }
        if (!attempts.isWorthwhile()) {
            NativeHeap.freed(Tuning.BLOCK_BYTES); // Loading the block will evict another block.
            throw new CachedReads.Miss();
        }
        try {
            byte[] value = this.<byte @Nullable []>call(rocks -> rocks.get(node.tuning.cachedReads, row));
            attempts.succeeded();
            return value;
        } catch (CachedReads.Miss e) {
            attempts.failed();
            throw e;
        }
    }

    @Override
    public Cursor cursor(byte[] from, byte[] to, boolean bulk) {
        run(rocks -> references.acquire());
        return new Cursor(db, readOptions(), from, to, bulk, this::failed, references::release);
    }

    private ReadOptions readOptions() {
        return CachedReads.areRequired() ? node.tuning.cachedReads : node.tuning.reads;
    }

    /** Opens a snapshot for a thread that may wait for the disk. */
    public Pinned pin() {
        run(rocks -> references.acquire());
        return new PinnedSnapshot();
    }

    /** Applies changes to the write buffer, without waiting for the disk. */
    public void write(Changes changes) {
        guarded(rocks -> {
            pending.add(changes);
            flushes.written(changes.bytes(), changes.ranges());
            return true;
        });
    }

    /** Frees the disk space of the deleted rows in a range. Blocks. */
    public void compact(byte[] from, byte[] to) {
        flushes.flush(); // The compaction would flush without regard to a pending image.
        try (CompactRangeOptions options = new CompactRangeOptions().setAllowWriteStall(true)) {
            run(rocks -> rocks.compactRange(null, from, to, options));
        }
    }

    /**
     * Deletes the files that lie within a range. Even snapshots lose those rows, and older rows may reappear. Blocks.
     */
    public void deleteFiles(byte[] from, byte[] to) {
        run(rocks -> rocks.deleteFilesInRanges(null, List.of(from, to), false));
    }

    /** Returns the length of each table file by its name. */
    public Map<String, Long> tableFiles() {
        Map<String, Long> files = new HashMap<>();
        call(RocksDB::getLiveFilesMetaData).forEach(file -> files.put(Image.nameOf(file.fileName()), file.size()));
        return files;
    }

    long property(String name) {
        return Long.parseLong(call(rocks -> rocks.getProperty("rocksdb." + name)));
    }

    /** Throws {@link StorageException} if a flush or a compaction has failed. */
    public void checkBackgroundWork() {
        if (property("background-errors") > 0) {
            write(new Changes());
            run(rocks -> {}); // Usually fails with the original error.
            throw failed(new RocksDBException("a flush or a compaction has failed in " + path));
        }
    }

    /** Throws {@link StorageException} if the database has failed. */
    public void checkIntact() {
        StorageException cause = failure;
        if (cause != null) {
            throw cause;
        }
    }

    void fail(StorageException cause) {
        failure = cause;
        flushes.abandon();
    }

    /** Uses RocksDB, which first receives all pending writes. */
    <T extends @Nullable Object> T call(Call<T> call) {
        return this.<T>guarded(rocks -> {
            pending.drain();
            return call.on(rocks);
        });
    }

    private <T extends @Nullable Object> T guarded(Call<T> call) {
        checkIntact();
        references.acquire();
        try {
            return call.on(db);
        } catch (RocksDBException e) {
            throw failed(e);
        } finally {
            references.release();
        }
    }

    void run(Action action) {
        call(rocks -> {
            action.on(rocks);
            return true;
        });
    }

    private RuntimeException failed(RocksDBException error) {
        if (codeOf(error) == Status.Code.Incomplete && CachedReads.areRequired()) {
            NativeHeap.freed(Tuning.BLOCK_BYTES); // Loading the block will evict another block.
            return new CachedReads.Miss();
        }
        StorageException translated = translate(error, true);
        if (translated instanceof CorruptStoreException) {
            node.suspect(slots, translated);
        }
        fail(translated);
        return translated;
    }

    /**
     * Converts an error. An I/O error counts as corruption only if {@code reading}, and if it has no other known cause.
     */
    static StorageException translate(RocksDBException error, boolean reading) {
        IOException cause = new IOException(error.getMessage(), error);
        Optional<String> advice = FileErrors.advice(cause);
        String message = "RocksDB reports: " + error.getMessage() + ". " + advice.orElse("Check the disk") + ".";
        boolean unreadable =
                codeOf(error) == Status.Code.Corruption || (reading && codeOf(error) == Status.Code.IOError);
        return unreadable && advice.isEmpty()
                ? new CorruptStoreException(message, cause)
                : new StorageException(message, cause);
    }

    private static Status.Code codeOf(RocksDBException error) {
        return error.getStatus() == null
                ? Status.Code.Undefined
                : error.getStatus().getCode();
    }

    /** Closes and deletes the database in the background, after its last user has finished. Idempotent. */
    @Override
    public void close() {
        references.close(() -> db.cancelAllBackgroundWork(false));
        flushes.abandon();
    }

    private void free() {
        pending.close();
        db.close();
        flushes.abandon();
        FileTrees.deleteQuietly(path);
        node.closed(this);
    }

    private final class PinnedSnapshot implements Pinned {
        private final Snapshot snapshot = db.getSnapshot();
        private final long sequence = snapshot.getSequenceNumber();
        private final ReadOptions options = new ReadOptions().setSnapshot(snapshot);
        private final References users = new References(() -> {
            options.close();
            db.releaseSnapshot(snapshot);
            references.release();
        });

        @Override
        public byte @Nullable [] get(byte[] row) {
            users.acquire();
            try {
                return Database.this.<byte @Nullable []>guarded(rocks -> rocks.get(options, row));
            } finally {
                users.release();
            }
        }

        @Override
        public Cursor cursor(byte[] from, byte[] to, boolean bulk) {
            users.acquire();
            return new Cursor(db, options, from, to, bulk, Database.this::failed, users::release);
        }

        @Override
        public long sequence() {
            return sequence;
        }

        @Override
        public void close() {
            users.close(() -> {});
        }
    }
}
