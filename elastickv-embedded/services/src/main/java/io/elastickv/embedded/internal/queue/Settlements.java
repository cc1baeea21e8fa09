package io.elastickv.embedded.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Repeats the acknowledgements, rejections and returns that a node makes on its own, for which no caller could handle a
 * failure. A repetition is safe, because the queue ignores a receipt that has been used. Thread-safe.
 */
final class Settlements {

    private final Store store;

    /** The name of the queue for each settlement in progress. */
    @GuardedBy("this")
    @SuppressWarnings("UndefinedEquals") // Futures are compared by identity.
    private final Map<CompletableFuture<Boolean>, String> unfinished = new LinkedHashMap<>();

    /** @param store runs timers on any thread */
    Settlements(Store store) {
        this.store = store;
    }

    /**
     * Makes attempts until the queue answers. The future completes with that answer, on any thread. The future fails
     * only if the node has ended or the failure is permanent.
     */
    CompletableFuture<Boolean> repeat(QueueKeys keys, Supplier<CompletableFuture<Boolean>> attempt) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        synchronized (this) {
            unfinished.put(result, keys.name);
        }
        Futures.consume(result, answer -> forget(result), failure -> forget(result));
        attempt(attempt, result);
        return result;
    }

    private void attempt(Supplier<CompletableFuture<Boolean>> attempt, CompletableFuture<Boolean> result) {
        // The interval is shorter than the pause of the waiting consumers, so that a repeated acknowledgement reaches
        // the queue before this node asks for messages again.
        long nextNanos = store.nanoTime() + Backoff.STANDARD.firstNanos();
        Futures.consume(Futures.guarded(attempt), result::complete, failure -> {
            long pauseNanos = nextNanos - store.nanoTime();
            if (store.hasEnded() || !isTemporary(failure)) {
                result.completeExceptionally(failure);
            } else if (pauseNanos > 0) {
                store.after(pauseNanos, () -> attempt(attempt, result));
            } else {
                attempt(attempt, result);
            }
        });
    }

    private static boolean isTemporary(Throwable failure) {
        return failure instanceof UnavailableException
                || failure instanceof OverloadedException
                || failure instanceof OutcomeUnknownException;
    }

    @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
    private synchronized void forget(CompletableFuture<Boolean> result) {
        unfinished.remove(result);
    }

    /** Returns a future that completes when the current settlements of the chosen queues have ended in any way. */
    synchronized CompletableFuture<Boolean> awaitCurrent(Predicate<String> queues) {
        return Futures.all(unfinished.entrySet().stream()
                        .filter(entry -> queues.test(entry.getValue()))
                        .map(Map.Entry::getKey))
                .handle((answers, failure) -> true);
    }
}
