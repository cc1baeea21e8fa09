package io.elastickv.redis.internal.command;

import io.elastickv.embedded.internal.common.BatchTrigger;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Utility methods for futures and timers. */
public final class Futures {

    private Futures() {}

    /** Calls {@code callback} with the future's value or failure when the future completes. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles the failure and does not throw.
    public static <T> void whenDone(CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> callback) {
        future.whenComplete(callback);
    }

    /** Returns timers that run on an executor. Once the executor has been shut down, tasks run at once. */
    public static BatchTrigger.Delays delaysOn(ScheduledExecutorService executor) {
        return (nanos, task) -> {
            try {
                Future<?> timer = executor.schedule(task, nanos, TimeUnit.NANOSECONDS);
                return () -> timer.cancel(false);
            } catch (RejectedExecutionException closed) {
                task.run();
                return () -> {};
            }
        };
    }
}
