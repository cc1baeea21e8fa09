package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Functions;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.UnavailableException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * One call of a function on a key. It ends at its deadline at the latest, and knows then whether it may have taken
 * effect.
 */
final class KeyCall<T> {
    final CompletableFuture<T> answer = new CompletableFuture<>();
    final Executor executor;
    final long deadlineNanos;

    private final Function<Functions.Entry, T> function;
    private final long timeoutNanos;
    private Runnable outcome = () -> {};

    // Guarded by this.
    private boolean writing;
    private boolean expired;

    KeyCall(Function<Functions.Entry, T> function, Executor executor, long deadlineNanos) {
        this.function = function;
        this.executor = executor;
        this.deadlineNanos = deadlineNanos;
        this.timeoutNanos = deadlineNanos - System.nanoTime();
    }

    /** Whether a round of this length would end in time; one that is begun at the last moment ends as unknown. */
    boolean hasTimeFor(long roundNanos) {
        return deadlineNanos - System.nanoTime() > Math.min(timeoutNanos / 2, timeoutNanos / 10 + 2 * roundNanos);
    }

    void run(Draft draft) {
        try {
            T result = draft.apply(function);
            outcome = () -> answer.complete(result);
        } catch (RuntimeException | Error e) {
            outcome = () -> fail(e);
        }
    }

    /** Its last run has seen the right value, and what it wrote is committed. */
    void confirm() {
        outcome.run();
    }

    void fail(Throwable failure) {
        answer.completeExceptionally(failure);
    }

    /** Returns false if the caller was told that nothing is written. */
    synchronized boolean beginWrite() {
        writing = !expired;
        return writing;
    }

    synchronized void writeRefused() {
        writing = false;
    }

    void expire(String why) {
        fail(
                markExpired()
                        ? new OutcomeUnknownException("the function's result may or may not have been written: " + why)
                        : new UnavailableException("the function had no effect: " + why));
    }

    private synchronized boolean markExpired() {
        expired = true;
        return writing;
    }
}
