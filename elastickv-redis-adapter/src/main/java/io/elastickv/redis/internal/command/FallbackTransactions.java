package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Transaction;
import io.elastickv.redis.internal.command.syntax.CommandException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;

/**
 * Runs transactions on a store that does not implement {@link AsyncKeyValueStore#transact}. Such a store is an
 * application's own wrapper that was written for an earlier release. Thread-safe.
 */
final class FallbackTransactions {

    private final Server server;
    private final AsyncKeyValueStore store;

    /**
     * The most recent unfinished transaction for each first key. Transactions with the same first key run one after
     * another, because concurrent attempts would only make each other fail.
     */
    private final ConcurrentMap<Bytes, CompletableFuture<?>> latest = new ConcurrentHashMap<>();

    FallbackTransactions(Server server, AsyncKeyValueStore store) {
        this.server = server;
        this.store = store;
    }

    /** Runs a transaction on the given keys, of which there must be at least one. The body may run several times. */
    <T> CompletableFuture<T> run(List<Bytes> keys, Function<Transaction, T> body, Duration timeout) {
        Bytes first = keys.get(0);
        int slot = KeySlot.of(first);
        if (keys.stream().anyMatch(key -> KeySlot.of(key) != slot)) {
            return server.offLoop(() -> runAcrossSlots(keys, body, timeout));
        }
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        CompletableFuture<CompletableFuture<?>> predecessor = new CompletableFuture<>();
        CompletableFuture<T> result = predecessor
                .thenCompose(earlier -> earlier.handle((value, failure) -> true))
                .thenCompose(ready -> retry(keys, body, deadlineNanos));
        CompletableFuture<?> earlier = latest.put(first, result);
        Futures.whenDone(result, (value, failure) -> latest.remove(first, result));
        predecessor.complete(earlier != null ? earlier : CompletableFuture.completedFuture(true));
        return result;
    }

    /** Uses the blocking store, because a batch cannot span slots. The oldest wrappers lack that method too. */
    private <T> T runAcrossSlots(List<Bytes> keys, Function<Transaction, T> body, Duration timeout) {
        try {
            return store.withTimeout(timeout).blocking().transact(keys, body);
        } catch (UnsupportedOperationException notImplemented) {
            throw new CommandException(ErrorReplies.CROSS_SLOT);
        }
    }

    private <T> CompletableFuture<T> retry(List<Bytes> keys, Function<Transaction, T> body, long deadlineNanos) {
        if (System.nanoTime() - deadlineNanos > 0) {
            return CompletableFuture.failedFuture(
                    new CommandException("TRYAGAIN Other clients kept changing the keys: not applied"));
        }
        // One attempt runs the body again for each page of a large bitmap, which can take longer than the timeout.
        Function<Transaction, T> inTime = transaction -> {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new CommandException("TRYAGAIN Reading the keys took longer than the timeout: not applied");
            }
            return body.apply(transaction);
        };
        return new BatchTransaction(store)
                .attempt(keys, inTime)
                .thenCompose(result -> result.isPresent()
                        ? CompletableFuture.completedFuture(result.get())
                        : retry(keys, body, deadlineNanos));
    }
}
