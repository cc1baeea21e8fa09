package io.elastickv.micrometer;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The future that the caller of an observed operation receives in place of the operation's own future.
 *
 * <p>A cancellation or a timeout goes to the operation's future first, which decides the race with the result. A
 * waiting operation therefore leaves its queue, and a permit or message that has just arrived is never lost.
 */
final class CallFuture<T> extends TracedFuture<T> {

    private final CompletableFuture<T> source;
    private final boolean handsOver;
    private final Consumer<@Nullable Throwable> beforeStages;

    private CallFuture(
            TracePosition origin,
            CompletableFuture<T> source,
            boolean handsOver,
            Consumer<@Nullable Throwable> beforeStages) {
        super(origin);
        this.source = source;
        this.handsOver = handsOver;
        this.beforeStages = beforeStages;
    }

    static <T> CompletableFuture<T> of(TracePosition origin, CompletableFuture<T> source) {
        return of(origin, source, false, failure -> {});
    }

    /**
     * Returns a future that completes with the same result or exception as {@code source}.
     *
     * @param handsOver whether the caller must release the result, so that the operation must also learn when the
     *     caller completes the future with another value
     * @param beforeStages receives the exception or null before the future completes, possibly more than once
     */
    static <T> CompletableFuture<T> of(
            TracePosition origin,
            CompletableFuture<T> source,
            boolean handsOver,
            Consumer<@Nullable Throwable> beforeStages) {
        CallFuture<T> future = new CallFuture<>(origin, source, handsOver, beforeStages);
        future.follow();
        return future;
    }

    private void follow() {
        CompletableFuture<T> _ = source.whenComplete((value, failure) -> {
            try {
                beforeStages.accept(failure);
                // Completing within the trace also reaches the stages of ordinary futures, such as that of allOf.
                origin.run(() -> settle(value, failure));
            } finally {
                settle(value, failure); // An observation handler may have thrown an exception.
            }
        });
    }

    private void settle(T value, @Nullable Throwable failure) {
        if (isDone()) {
            return;
        }
        if (failure == null) {
            super.complete(value);
        } else {
            super.completeExceptionally(failure);
        }
    }

    /** Completes this future now, even if another thread has completed the source and is still running its stages. */
    private boolean catchUp(boolean won) {
        follow();
        return won;
    }

    @Override
    public boolean cancel(boolean interrupt) {
        return isDone() ? isCancelled() : catchUp(source.cancel(interrupt));
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        return !isDone() && catchUp(source.completeExceptionally(failure));
    }

    @Override
    public boolean complete(T value) {
        return handsOver ? catchUp(source.complete(value)) : super.complete(value);
    }

    @Override
    public CompletableFuture<T> completeAsync(Supplier<? extends T> supplier, Executor executor) {
        var _ = handsOver ? source.completeAsync(supplier, executor) : super.completeAsync(supplier, executor);
        return this;
    }
}
