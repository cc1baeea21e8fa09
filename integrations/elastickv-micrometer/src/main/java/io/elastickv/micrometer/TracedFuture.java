package io.elastickv.micrometer;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A future whose stages continue a trace on whichever thread they run. A stage belongs to the trace of the thread that
 * attaches the stage. If that thread has no trace, the stage belongs to the trace in which the future was created.
 */
class TracedFuture<T> extends CompletableFuture<T> {

    final TracePosition origin;

    TracedFuture(TracePosition origin) {
        this.origin = origin;
    }

    private TracePosition position() {
        return origin.unlessInTrace();
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new TracedFuture<>(position());
    }

    /** Continues the trace in all asynchronous stages that name no executor. */
    @Override
    public Executor defaultExecutor() {
        Executor executor = super.defaultExecutor();
        TracePosition position = position();
        return task -> executor.execute(position.runnable(task));
    }

    @Override
    public <U> CompletableFuture<U> thenApply(Function<? super T, ? extends U> stage) {
        return super.thenApply(position().function(stage));
    }

    @Override
    public <U> CompletableFuture<U> thenApplyAsync(Function<? super T, ? extends U> stage, Executor executor) {
        return super.thenApplyAsync(position().function(stage), executor);
    }

    @Override
    public CompletableFuture<Void> thenAccept(Consumer<? super T> stage) {
        return super.thenAccept(position().consumer(stage));
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> stage, Executor executor) {
        return super.thenAcceptAsync(position().consumer(stage), executor);
    }

    @Override
    public CompletableFuture<Void> thenRun(Runnable stage) {
        return super.thenRun(position().runnable(stage));
    }

    @Override
    public CompletableFuture<Void> thenRunAsync(Runnable stage, Executor executor) {
        return super.thenRunAsync(position().runnable(stage), executor);
    }

    @Override
    public <U> CompletableFuture<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> stage) {
        return super.thenCompose(position().function(stage));
    }

    @Override
    public <U> CompletableFuture<U> thenComposeAsync(
            Function<? super T, ? extends CompletionStage<U>> stage, Executor executor) {
        return super.thenComposeAsync(position().function(stage), executor);
    }

    @Override
    public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> stage) {
        return super.handle(position().biFunction(stage));
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(
            BiFunction<? super T, Throwable, ? extends U> stage, Executor executor) {
        return super.handleAsync(position().biFunction(stage), executor);
    }

    @Override
    public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> stage) {
        return super.whenComplete(position().biConsumer(stage));
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> stage, Executor executor) {
        return super.whenCompleteAsync(position().biConsumer(stage), executor);
    }

    @Override
    public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> stage) {
        return super.exceptionally(position().function(stage));
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> stage, Executor executor) {
        return super.exceptionallyAsync(position().function(stage), executor);
    }

    @Override
    public CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> stage) {
        return super.exceptionallyCompose(position().function(stage));
    }

    @Override
    public CompletableFuture<T> exceptionallyComposeAsync(
            Function<Throwable, ? extends CompletionStage<T>> stage, Executor executor) {
        return super.exceptionallyComposeAsync(position().function(stage), executor);
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombine(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> stage) {
        return super.thenCombine(other, position().biFunction(stage));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other,
            BiFunction<? super T, ? super U, ? extends V> stage,
            Executor executor) {
        return super.thenCombineAsync(other, position().biFunction(stage), executor);
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBoth(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> stage) {
        return super.thenAcceptBoth(other, position().biConsumer(stage));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> stage, Executor executor) {
        return super.thenAcceptBothAsync(other, position().biConsumer(stage), executor);
    }

    @Override
    public CompletableFuture<Void> runAfterBoth(CompletionStage<?> other, Runnable stage) {
        return super.runAfterBoth(other, position().runnable(stage));
    }

    @Override
    public CompletableFuture<Void> runAfterBothAsync(CompletionStage<?> other, Runnable stage, Executor executor) {
        return super.runAfterBothAsync(other, position().runnable(stage), executor);
    }

    @Override
    public <U> CompletableFuture<U> applyToEither(CompletionStage<? extends T> other, Function<? super T, U> stage) {
        return super.applyToEither(other, position().function(stage));
    }

    @Override
    public <U> CompletableFuture<U> applyToEitherAsync(
            CompletionStage<? extends T> other, Function<? super T, U> stage, Executor executor) {
        return super.applyToEitherAsync(other, position().function(stage), executor);
    }

    @Override
    public CompletableFuture<Void> acceptEither(CompletionStage<? extends T> other, Consumer<? super T> stage) {
        return super.acceptEither(other, position().consumer(stage));
    }

    @Override
    public CompletableFuture<Void> acceptEitherAsync(
            CompletionStage<? extends T> other, Consumer<? super T> stage, Executor executor) {
        return super.acceptEitherAsync(other, position().consumer(stage), executor);
    }

    @Override
    public CompletableFuture<Void> runAfterEither(CompletionStage<?> other, Runnable stage) {
        return super.runAfterEither(other, position().runnable(stage));
    }

    @Override
    public CompletableFuture<Void> runAfterEitherAsync(CompletionStage<?> other, Runnable stage, Executor executor) {
        return super.runAfterEitherAsync(other, position().runnable(stage), executor);
    }
}
