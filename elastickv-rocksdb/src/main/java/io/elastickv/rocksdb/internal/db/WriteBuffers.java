package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.storage.engine.NativeHeap;
import java.util.Collection;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps the write buffers of a node's databases within one limit. As the buffers fill, this class first flushes the
 * largest buffer, then reports congestion, and finally makes writers wait. Thread-safe.
 */
final class WriteBuffers {
    static final long MAX_BYTES = 256L << 20;

    private final long limitBytes;
    private final Collection<Database> databases;
    private final AtomicLong activeBytes = new AtomicLong();
    private final AtomicLong totalBytes = new AtomicLong();
    private final AtomicBoolean choosing = new AtomicBoolean();

    WriteBuffers(long limitBytes, Collection<Database> databases) {
        this.limitBytes = limitBytes;
        this.databases = databases;
    }

    void written(long bytes) {
        totalBytes.addAndGet(bytes);
        activeBytes.addAndGet(bytes);
        flushIfDue();
    }

    void flushStarted(long bytes) {
        activeBytes.addAndGet(-bytes);
    }

    void released(long bytes) {
        totalBytes.addAndGet(-bytes);
        NativeHeap.freed(bytes);
    }

    /** Starts to flush the largest buffer, if the buffers that receive writes have reached 5/8 of the limit. */
    void flushIfDue() {
        if (activeBytes.get() > limitBytes / 8 * 5 && choosing.compareAndSet(false, true)) {
            var _ = databases.stream()
                    .map(Database::flushes)
                    .max(Comparator.comparingLong(Flushes::activeBytes))
                    .<CompletableFuture<?>>map(Flushes::flushSoon)
                    .orElseGet(() -> CompletableFuture.completedFuture(true))
                    .whenComplete((started, failure) -> choosing.set(false));
        }
    }

    boolean isBusy() {
        return totalBytes.get() > limitBytes - limitBytes / 4;
    }

    boolean isCongested() {
        return totalBytes.get() > limitBytes - limitBytes / 8;
    }

    boolean isFull() {
        return totalBytes.get() > limitBytes;
    }
}
