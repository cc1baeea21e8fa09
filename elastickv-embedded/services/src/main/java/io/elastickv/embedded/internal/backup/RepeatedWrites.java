package io.elastickv.embedded.internal.backup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs writes concurrently, with a limit on the number and the total size of the writes in flight. A failed write is
 * retried until the deadline, so every write must be safe to apply twice. {@link #add} and {@link #awaitAll} must be
 * called from a single thread.
 */
final class RepeatedWrites {

    private static final int MAX_WRITES = 256;
    private static final long MAX_BYTES = 16L << 20;
    private static final Duration ATTEMPT = Duration.ofSeconds(10);

    /**
     * Starts a write of one or more key-value entries. The future's result is the number of those entries whose expiry
     * time had already passed.
     */
    interface Write extends Function<AsyncKeyValueStore, CompletableFuture<Integer>> {}

    private final AsyncKeyValueStore store;
    private final Environment environment;
    private final BiConsumer<Long, Runnable> timer;
    private final long deadlineNanos;
    private final BooleanSupplier nodeClosed;

    @GuardedBy("this")
    private int writes;

    @GuardedBy("this")
    private long bytes;

    @GuardedBy("this")
    private long entriesDone;

    @GuardedBy("this")
    private long expired;

    @GuardedBy("this")
    private boolean unknown;

    @GuardedBy("this")
    private boolean acknowledged;

    @GuardedBy("this")
    private boolean stopped;

    @GuardedBy("this")
    private CompletableFuture<Boolean> progress = new CompletableFuture<>();

    @GuardedBy("this")
    private @Nullable RuntimeException failure;

    /**
     * Creates an instance with no writes in flight.
     *
     * @param nodeClosed reports whether the node is closed, in which case writes are not retried
     */
    RepeatedWrites(
            Environment environment,
            BiConsumer<Long, Runnable> timer,
            AsyncKeyValueStore store,
            long deadlineNanos,
            BooleanSupplier nodeClosed) {
        this.environment = environment;
        this.timer = timer;
        this.store = store;
        this.nodeClosed = nodeClosed;
        this.deadlineNanos = deadlineNanos;
    }

    /**
     * Starts a write, first blocking until the limits allow it.
     *
     * @throws RuntimeException the exception of a write that has failed permanently
     */
    void add(int entries, int writeBytes, Write write) {
        awaitUntil(MAX_WRITES - 1, Math.max(0, MAX_BYTES - writeBytes));
        synchronized (this) {
            writes++;
            bytes += writeBytes;
        }
        attempt(entries, writeBytes, write);
    }

    /** Works like {@link #add} for a request that writes none of the application's entries. */
    void addUncounted(int writeBytes, Function<AsyncKeyValueStore, CompletableFuture<?>> request) {
        add(0, writeBytes, target -> request.apply(target).thenApply(result -> 0));
    }

    /**
     * Waits until all writes have completed.
     *
     * @throws RuntimeException the exception of a write that has failed permanently
     */
    void awaitAll() {
        awaitUntil(0, 0);
    }

    /** Returns whether any entry may have been written. The result is reliable only after {@link #stop}. */
    synchronized boolean mayHaveWritten() {
        return unknown || acknowledged;
    }

    /** Returns the number of acknowledged entries. */
    synchronized long entriesDone() {
        return entriesDone;
    }

    /** Returns the number of acknowledged entries that had already expired. */
    synchronized long expired() {
        return expired;
    }

    /** Stops retrying and waits for the attempts in flight, each of which has a timeout. */
    @SuppressWarnings("GuardedBy") // progressUnless tests its condition with the lock held.
    void stop() {
        synchronized (this) {
            stopped = true;
        }
        CompletableFuture<Boolean> next;
        while ((next = progressUnless(() -> writes == 0)) != null) {
            environment.join(next);
        }
    }

    /** Returns a future for the end of the next write, or null if the condition holds. Only one thread may wait. */
    private synchronized @Nullable CompletableFuture<Boolean> progressUnless(BooleanSupplier condition) {
        progress = new CompletableFuture<>();
        return condition.getAsBoolean() ? null : progress;
    }

    @SuppressWarnings("GuardedBy") // progressUnless tests its condition with the lock held.
    private void awaitUntil(int mostWrites, long mostBytes) {
        CompletableFuture<Boolean> next;
        while ((next = progressUnless(() -> failure != null || (writes <= mostWrites && bytes <= mostBytes))) != null) {
            if (!environment.await(next, Long.MAX_VALUE)) {
                throw new UnavailableException("the thread was interrupted");
            }
        }
        synchronized (this) {
            if (failure != null) {
                throw failure;
            }
        }
    }

    private void attempt(int entries, int writeBytes, Write write) {
        Duration left = Duration.ofNanos(Math.max(1_000_000, deadlineNanos - environment.nanoTime()));
        Futures.consume(
                write.apply(store.withTimeout(left.compareTo(ATTEMPT) < 0 ? left : ATTEMPT)),
                expiredEntries -> done(entries, writeBytes, expiredEntries),
                cause -> failed(entries, writeBytes, write, cause));
    }

    private synchronized void done(int entries, int writeBytes, int expiredEntries) {
        acknowledged = true;
        entriesDone += entries;
        expired += expiredEntries;
        writes--;
        bytes -= writeBytes;
        progress.complete(true);
    }

    private void failed(int entries, int writeBytes, Write write, Throwable cause) {
        long pauseMillis = cause instanceof OverloadedException overloaded
                ? Math.max(1, overloaded.retryAfter().toMillis())
                : Backoff.STANDARD.firstMillis();
        synchronized (this) {
            unknown |= !(cause instanceof NotAppliedException);
            if (stopped
                    || nodeClosed.getAsBoolean()
                    || Importer.isFinal(cause)
                    || environment.nanoTime() - deadlineNanos >= 0) {
                if (failure == null) {
                    failure = cause instanceof RuntimeException known ? known : new IllegalStateException(cause);
                }
                writes--;
                bytes -= writeBytes;
                progress.complete(true);
                return;
            }
        }
        timer.accept(TimeUnit.MILLISECONDS.toNanos(pauseMillis), () -> attempt(entries, writeBytes, write));
    }
}
