package io.elastickv.embedded.internal.common;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Utility methods for {@link CompletableFuture}. */
public final class Futures {
    private static final Logger LOG = LoggerFactory.getLogger(Futures.class);

    private Futures() {}

    /**
     * Passes a future's value or failure to the matching consumer. An exception thrown by a consumer is logged instead
     * of being lost.
     */
    public static <T> void consume(CompletableFuture<T> future, Consumer<T> success, Consumer<Throwable> failure) {
        CompletableFuture<T> _ = future.whenComplete((value, thrown) -> {
            try {
                if (thrown == null) {
                    success.accept(value);
                } else {
                    failure.accept(cause(thrown));
                }
            } catch (Throwable e) {
                LOG.error("A callback threw an exception while handling the result of an asynchronous operation", e);
            }
        });
    }

    /**
     * Discards a future's result and logs a failure at debug level. Use this only for work whose failure another
     * mechanism repairs.
     */
    public static void ignore(CompletableFuture<?> future, String what) {
        consume(future, value -> {}, failure -> LOG.debug("{} has failed", what, failure));
    }

    /** Calls {@code start} and returns its future. If {@code start} throws, returns a failed future instead. */
    public static <T> CompletableFuture<T> guarded(Supplier<CompletableFuture<T>> start) {
        try {
            return start.get();
        } catch (Throwable e) { // The application's codecs can throw errors and checked exceptions.
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Returns a future of all results. The returned future completes only after all the futures have completed, even if
     * some of them fail.
     */
    public static <T> CompletableFuture<List<T>> all(Stream<CompletableFuture<T>> futures) {
        List<CompletableFuture<T>> started = futures.toList();
        return CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> started.stream().map(CompletableFuture::join).toList());
    }

    /** Returns the failure without the {@code CompletionException} that a dependent stage wraps around it. */
    public static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
