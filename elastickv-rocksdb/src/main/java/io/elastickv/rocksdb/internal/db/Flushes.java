package io.elastickv.rocksdb.internal.db;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the flushes of one database, and turns a backlog of flushes or compactions into backpressure. Thread-safe.
 *
 * <p>The database's files contain exactly the writes before the latest flush. A checkpoint therefore starts a flush,
 * and keeps other flushes from starting until it has linked the files. Writes continue in the meantime.
 */
public final class Flushes {
    private static final Logger LOG = LoggerFactory.getLogger(Flushes.class);
    private static final CompletableFuture<?> WRITABLE = CompletableFuture.completedFuture(true);

    // Leaders refuse writes at these backlogs. At twice the backlog, even committed writes wait.
    private static final int CONGESTED_LEVEL0_FILES = 20;
    private static final long CONGESTED_COMPACTION_BYTES = 8L << 30;

    /** RocksDB could notify a listener instead, but would attach its threads to the JVM for every event. */
    private static final long POLL_NANOS = 2_000_000;

    private static final long BACKLOG_POLL_NANOS = 50_000_000;

    /** After a range deletion, the next read sorts all range deletions in the write buffer. */
    private static final int MAX_RANGES = 1_024;

    private final Databases node;
    private final Database database;
    private final AtomicLong activeBytes = new AtomicLong();
    private final AtomicInteger activeRanges = new AtomicInteger();
    private final AtomicBoolean watching = new AtomicBoolean();
    private volatile long backlog;

    /** The number of images whose files have not been linked yet. */
    @GuardedBy("this")
    private int pendingImages;

    Flushes(Databases node, Database database) {
        this.node = node;
        this.database = database;
    }

    void written(long bytes, int ranges) {
        if (ranges > 0 && activeRanges.addAndGet(ranges) >= MAX_RANGES) {
            activeRanges.set(0);
            var _ = flushSoon();
        }
        activeBytes.addAndGet(bytes);
        node.buffers.written(bytes);
    }

    long activeBytes() {
        return activeBytes.get();
    }

    /** Implements {@link DiskAccess#isCongested}. */
    public boolean isCongested() {
        node.buffers.flushIfDue();
        return backlog > 0 || node.buffers.isCongested();
    }

    /** Implements {@link DiskAccess#whenWritable}. */
    public CompletableFuture<?> whenWritable() {
        return isWritable() ? WRITABLE : when(this::isWritable, POLL_NANOS);
    }

    /** Waits until a bulk load may continue. A load leaves room in the buffers for the writes of other shards. */
    public void awaitRoomForLoad() {
        await(() -> !isCongested() && !node.buffers.isBusy(), POLL_NANOS);
    }

    private boolean isWritable() {
        node.buffers.flushIfDue();
        return backlog < 2 && !node.buffers.isFull();
    }

    /** Waits until no image is pending, and starts a flush. Does nothing if the database has failed or is closed. */
    public void flush() {
        try {
            await(this::tryFlush, POLL_NANOS);
        } catch (StorageException e) {
            LOG.debug("a database that has ended is not flushed", e);
        }
    }

    /** Like {@link #flush}, but does not block. The future fails if the database has failed or is closed. */
    CompletableFuture<?> flushSoon() {
        return when(this::tryFlush, POLL_NANOS);
    }

    private synchronized boolean tryFlush() {
        if (pendingImages == 0) {
            var _ = start();
        }
        return pendingImages == 0;
    }

    /** Starts to create an image of exactly the writes before this call, in a new working directory. Does not block. */
    public synchronized CompletableFuture<Image> image() {
        // The snapshot keeps compactions from erasing the sequence numbers that would reveal later writes in the files.
        Source.Pinned moment = database.pin();
        CompletableFuture<?> flushed;
        try {
            flushed = start();
        } catch (RuntimeException e) {
            moment.close();
            throw e;
        }
        pendingImages++;
        return flushed.thenApplyAsync(
                        done -> database.call(db -> Image.of(db, node.newPath(), moment.sequence())), node.workers())
                .whenComplete((image, failure) -> {
                    moment.close();
                    synchronized (this) {
                        pendingImages--;
                    }
                });
    }

    private CompletableFuture<?> start() {
        database.run(db -> db.flush(node.tuning.flushes));
        long bytes = takeActiveBytes();
        return when(() -> database.property("num-immutable-mem-table") == 0, POLL_NANOS)
                .whenComplete((flushed, failure) -> node.buffers.released(bytes))
                .thenRun(() -> {
                    if (watching.compareAndSet(false, true)) {
                        var _ = when(this::measureBacklog, BACKLOG_POLL_NANOS).thenRun(() -> watching.set(false));
                    }
                });
    }

    /** Returns whether the compactions have caught up. */
    private boolean measureBacklog() {
        backlog = Math.max(
                database.property("num-files-at-level0") / CONGESTED_LEVEL0_FILES,
                database.property("estimate-pending-compaction-bytes") / CONGESTED_COMPACTION_BYTES);
        return backlog == 0;
    }

    private long takeActiveBytes() {
        activeRanges.set(0);
        long bytes = activeBytes.getAndSet(0);
        node.buffers.flushStarted(bytes);
        return bytes;
    }

    /** Releases the share of a database that will never be flushed, so that the other databases do not wait for it. */
    void abandon() {
        node.buffers.released(takeActiveBytes());
    }

    private CompletableFuture<?> when(BooleanSupplier condition, long pollNanos) {
        return node.workers().when(() -> holds(condition), pollNanos);
    }

    private boolean holds(BooleanSupplier condition) {
        if (condition.getAsBoolean()) {
            return true;
        }
        database.checkBackgroundWork();
        return false;
    }

    private void await(BooleanSupplier condition, long pollNanos) {
        while (!holds(condition)) {
            LockSupport.parkNanos(pollNanos);
        }
    }
}
