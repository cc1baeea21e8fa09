package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.Transaction;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the transactions that an adapter has in progress. A node refuses asynchronous transactions beyond a limit that
 * a few pipelining clients can reach on a small heap. Further commands therefore wait here, in the order of their
 * arrival. The limits of each connection bound the number of waiting commands.
 *
 * <p>A waiting command needs no timer, because the transactions ahead of it have earlier deadlines. Thread-safe.
 */
final class TransactionLimiter {

    /** The memory that a transaction in progress is assumed to need in addition to its keys. */
    static final int OVERHEAD_BYTES = 1024;

    private record Waiting(long bytes, Runnable start) {}

    private final long maxBytes;
    private final long timeoutNanos;
    private final LongSupplier nanoTime;

    // Guarded by this.
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private long runningBytes;
    private boolean starting;

    /** Creates a limiter that leaves a part of the node's limit to the application's own transactions. */
    TransactionLimiter(Duration timeout) {
        this(Math.min(Runtime.getRuntime().maxMemory() / 128, 128 << 20), timeout, System::nanoTime);
    }

    TransactionLimiter(long maxBytes, Duration timeout, LongSupplier nanoTime) {
        this.maxBytes = maxBytes;
        this.timeoutNanos = TimeUnit.NANOSECONDS.convert(timeout);
        this.nanoTime = nanoTime;
    }

    /** Runs a transaction as soon as there is room. The time that the transaction waits counts toward its timeout. */
    <T> CompletableFuture<T> transact(AsyncKeyValueStore store, List<Bytes> keys, Function<Transaction, T> body) {
        long bytes = OVERHEAD_BYTES + keys.stream().mapToLong(Bytes::length).sum();
        long arrivalNanos = nanoTime.getAsLong();
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable start = () -> Futures.whenDone(start(store, keys, body, arrivalNanos), (value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(failure);
            }
            release(bytes);
        });
        synchronized (this) {
            if (starting || !waiting.isEmpty() || !hasRoomFor(bytes)) {
                waiting.add(new Waiting(bytes, start));
                return result;
            }
            runningBytes += bytes;
        }
        start.run();
        return result;
    }

    private <T> CompletableFuture<T> start(
            AsyncKeyValueStore store, List<Bytes> keys, Function<Transaction, T> body, long arrivalNanos) {
        long leftNanos = timeoutNanos - (nanoTime.getAsLong() - arrivalNanos);
        // A transaction that starts just before its deadline would end with an unknown outcome.
        if (leftNanos < timeoutNanos / 4) {
            return CompletableFuture.failedFuture(
                    new CommandException("TRYAGAIN Too many commands are waiting on this node: not applied"));
        }
        try {
            return store.withTimeout(Duration.ofNanos(leftNanos)).transact(keys, body);
        } catch (RuntimeException | Error e) { // The room must be released in any case.
            return CompletableFuture.failedFuture(e);
        }
    }

    private synchronized boolean hasRoomFor(long bytes) {
        return runningBytes == 0 || runningBytes + bytes <= maxBytes;
    }

    /** Starts waiting transactions in a loop and not recursively, because thousands of them may fail at once. */
    private void release(long bytes) {
        synchronized (this) {
            runningBytes -= bytes;
            if (starting || waiting.isEmpty()) {
                return;
            }
            starting = true;
        }
        for (Waiting next = takeNext(); next != null; next = takeNext()) {
            next.start.run();
        }
    }

    private synchronized @Nullable Waiting takeNext() {
        Waiting next = waiting.peek();
        if (next == null || !hasRoomFor(next.bytes)) {
            starting = false;
            return null;
        }
        runningBytes += next.bytes;
        return waiting.remove();
    }
}
