package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs optimistic read-modify-write operations and retries them after a conflict until a deadline. Operations of this
 * adapter on the same key of the same store run one at a time, so they do not conflict with each other. Thread-safe.
 */
final class Retry {

    private record StoreKey(AsyncKeyValueStore store, Bytes key) {}

    private final Duration timeout;

    /** The queue of operations for each key. The operation at the head of a queue is running. */
    private final ConcurrentMap<StoreKey, Queue<Supplier<CompletableFuture<?>>>> queues = new ConcurrentHashMap<>();

    /** Creates an instance that stops retrying an operation after {@code timeout}. */
    Retry(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * Runs {@code attempt} until it returns a result.
     *
     * @param store the store that the attempts operate on
     * @param key the key that the attempts modify
     * @param attempt returns an empty result, and has no effect, if the key changed between its read and its write
     */
    <T> CompletableFuture<T> untilDone(
            AsyncKeyValueStore store, Bytes key, Supplier<CompletableFuture<Optional<T>>> attempt) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        CompletableFuture<T> result = new CompletableFuture<>();
        Supplier<CompletableFuture<?>> operation = () -> {
            CompletableFuture<T> attempts = attempt(attempt, deadlineNanos);
            Futures.whenDone(attempts, (value, failure) -> {
                if (failure == null) {
                    result.complete(value);
                } else {
                    result.completeExceptionally(failure);
                }
            });
            return attempts;
        };
        StoreKey storeKey = new StoreKey(store, key);
        boolean[] first = new boolean[1];
        queues.compute(storeKey, (same, before) -> {
            Queue<Supplier<CompletableFuture<?>>> queue = before == null ? new ArrayDeque<>() : before;
            first[0] = queue.isEmpty();
            queue.add(operation);
            return queue;
        });
        if (first[0]) {
            runQueued(storeKey, operation);
        }
        return result;
    }

    /**
     * Runs the queued operations for a key. Uses a loop instead of recursion, because thousands of queued operations
     * may have timed out and complete immediately.
     */
    private void runQueued(StoreKey storeKey, @Nullable Supplier<CompletableFuture<?>> first) {
        Supplier<CompletableFuture<?>> operation = first;
        while (operation != null) {
            CompletableFuture<?> end = operation.get();
            if (!end.isDone()) {
                Futures.whenDone(end, (value, failure) -> runQueued(storeKey, next(storeKey)));
                return;
            }
            operation = next(storeKey);
        }
    }

    /**
     * Removes the completed operation from a key's queue and returns the next operation, or null if the queue is empty.
     */
    private @Nullable Supplier<CompletableFuture<?>> next(StoreKey storeKey) {
        List<Supplier<CompletableFuture<?>>> next = new ArrayList<>(1);
        queues.computeIfPresent(storeKey, (same, queue) -> {
            queue.remove();
            if (queue.isEmpty()) {
                return null;
            }
            next.add(queue.element());
            return queue;
        });
        return next.isEmpty() ? null : next.get(0);
    }

    /** Runs a read-only {@code attempt} until it returns a result. Read-only attempts are not queued. */
    <T> CompletableFuture<T> untilDone(Supplier<CompletableFuture<Optional<T>>> attempt) {
        return attempt(attempt, System.nanoTime() + timeout.toNanos());
    }

    private static <T> CompletableFuture<T> attempt(
            Supplier<CompletableFuture<Optional<T>>> attempt, long deadlineNanos) {
        if (System.nanoTime() - deadlineNanos >= 0) {
            return CompletableFuture.failedFuture(
                    new CommandException("TRYAGAIN The key is being changed by too many clients at once: not applied"));
        }
        CompletableFuture<Optional<T>> one;
        try {
            one = attempt.get();
        } catch (RuntimeException | Error e) { // The next queued operation must still run.
            return CompletableFuture.failedFuture(e);
        }
        return one.thenCompose(result ->
                result.isPresent() ? CompletableFuture.completedFuture(result.get()) : attempt(attempt, deadlineNanos));
    }
}
