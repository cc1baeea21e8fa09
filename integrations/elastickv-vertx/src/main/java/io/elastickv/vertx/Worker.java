package io.elastickv.vertx;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs tasks in order on one thread, so that Vert.x is never called under a lock. The thread ends when it is idle.
 * There is no shutdown, because Vert.x may still call a manager that has left.
 */
final class Worker implements Executor {
    static final System.Logger LOG = System.getLogger(ElastickvClusterManager.class.getName());

    private final ScheduledThreadPoolExecutor executor;

    Worker(String name) {
        executor = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().daemon().name(name).factory());
        executor.setKeepAliveTime(1, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        executor.execute(() -> guarded(task));
    }

    /** Runs a task after the pause that precedes a retry. */
    void later(Runnable task) {
        var _ = executor.schedule(() -> guarded(task), 500, TimeUnit.MILLISECONDS);
    }

    /** Starts an asynchronous operation on this worker. */
    <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> operation) {
        return CompletableFuture.completedFuture(operation).thenComposeAsync(Supplier::get, this);
    }

    /** Handles the outcome of a future on this worker. */
    <T> void after(CompletableFuture<T> future, Consumer<T> success, Consumer<Throwable> failure) {
        var _ = future.whenComplete((value, thrown) ->
                execute(thrown == null ? () -> success.accept(value) : () -> failure.accept(cause(thrown))));
    }

    static void guarded(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            LOG.log(System.Logger.Level.WARNING, "A callback of the Vert.x cluster manager failed.", e);
        }
    }

    static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
