package io.elastickv.redis.internal.command;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.redis.internal.command.syntax.CommandException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of transactions that an adapter runs at the same time, and queues the rest in the order of their
 * arrival. Without this queue, a few pipelining clients could exceed the node's own limit on asynchronous transactions,
 * which is low on a small heap. The node would then refuse transactions.
 *
 * <p>The queue of waiting transactions cannot grow without bound, because each connection limits its own commands in
 * flight.
 *
 * <p>No timer is needed to time out a waiting transaction. All transactions have the same timeout, so those that
 * arrived earlier also reach their deadlines earlier. They have therefore ended, and made room, before the waiting
 * transaction reaches its own deadline.
 *
 * <p>This class is thread-safe.
 */
final class TransactionLimiter {

    /** The memory that a transaction in progress is assumed to need in addition to its keys and arguments. */
    static final int OVERHEAD_BYTES = 1024;

    private record Waiting(long bytes, Runnable start) {}

    private final long maxBytes;
    private final long timeoutNanos;
    private final LongSupplier nanoTime;

    @GuardedBy("this")
    private final Queue<Waiting> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private long runningBytes;

    @GuardedBy("this")
    private boolean starting;

    /**
     * Creates a limiter whose limit is lower than the node's limit on asynchronous transactions. The difference stays
     * available for the application's own transactions.
     */
    TransactionLimiter(Duration timeout) {
        this(Math.min(HeapBudget.HEAP_BYTES / 128, 128 << 20), timeout, System::nanoTime);
    }

    TransactionLimiter(long maxBytes, Duration timeout, LongSupplier nanoTime) {
        this.maxBytes = maxBytes;
        this.timeoutNanos = TimeUnit.NANOSECONDS.convert(timeout);
        this.nanoTime = nanoTime;
    }

    /**
     * Runs a transaction as soon as there is room. The time that the transaction waits counts toward its timeout.
     *
     * @param requestBytes the size of the transaction's keys and arguments
     * @param transaction starts the transaction with the given timeout
     */
    <T> CompletableFuture<T> run(long requestBytes, Function<Duration, CompletableFuture<T>> transaction) {
        long bytes = OVERHEAD_BYTES + requestBytes;
        long arrivalNanos = nanoTime.getAsLong();
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable start = () -> Futures.whenDone(start(transaction, arrivalNanos), (value, failure) -> {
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

    private <T> CompletableFuture<T> start(Function<Duration, CompletableFuture<T>> transaction, long arrivalNanos) {
        long leftNanos = timeoutNanos - (nanoTime.getAsLong() - arrivalNanos);
        // Refuse the transaction if it has used up most of its timeout while waiting. If it started now, it would
        // likely time out, and the client would not know whether it took effect.
        if (leftNanos < timeoutNanos / 4) {
            return CompletableFuture.failedFuture(
                    new CommandException("TRYAGAIN Too many commands are waiting on this node: not applied"));
        }
        try {
            return transaction.apply(Duration.ofNanos(leftNanos));
        } catch (RuntimeException | Error e) { // The room must be released in any case.
            return CompletableFuture.failedFuture(e);
        }
    }

    private synchronized boolean hasRoomFor(long bytes) {
        return runningBytes == 0 || runningBytes + bytes <= maxBytes;
    }

    /**
     * Releases the {@code bytes} that a finished transaction had reserved, and starts the waiting transactions that now
     * fit within the limit. Thousands of them may fail in a row. Recursion would then nest too deeply, so the method
     * starts them in a loop.
     */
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
