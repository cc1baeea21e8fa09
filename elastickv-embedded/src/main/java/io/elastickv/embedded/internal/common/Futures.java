package io.elastickv.embedded.internal.common;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What {@link CompletableFuture} lacks. */
public final class Futures {
    private static final Logger LOG = LoggerFactory.getLogger(Futures.class);

    private Futures() {}

    /** Ends a chain: what a consumer throws is logged instead of lost. */
    public static <T> void consume(CompletableFuture<T> future, Consumer<T> success, Consumer<Throwable> failure) {
        CompletableFuture<T> unused = future.whenComplete((value, thrown) -> {
            try {
                if (thrown == null) {
                    success.accept(value);
                } else {
                    failure.accept(cause(thrown));
                }
            } catch (RuntimeException | Error e) {
                LOG.error("a result could not be handled", e);
            }
        });
    }

    /** For work that somebody else makes up for if it fails. */
    public static void ignore(CompletableFuture<?> future, String what) {
        consume(future, value -> {}, failure -> LOG.debug("{} has failed", what, failure));
    }

    /** What {@code start} throws fails the future. */
    public static <T> CompletableFuture<T> guarded(Supplier<CompletableFuture<T>> start) {
        try {
            return start.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Ends only when all have, also if one fails. */
    public static <T> CompletableFuture<List<T>> all(Stream<CompletableFuture<T>> futures) {
        List<CompletableFuture<T>> started = futures.toList();
        return CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> started.stream().map(CompletableFuture::join).toList());
    }

    /** Without the wrapper of a dependent stage. */
    public static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
