package io.elastickv.api.internal;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives each call of an adapter, such as a cache, one span in a trace. The calls that the adapter makes to the node
 * meanwhile are timed, but get no spans of their own. The default methods record nothing. Thread-safe.
 */
public interface CallSpans {

    /** A node whose calls are observed. */
    interface Provider {
        CallSpans spans(String adapter, String map);
    }

    /** Returns the spans of an adapter that keeps its entries in the given map. */
    static CallSpans of(Object node, String adapter, String map) {
        return node instanceof Provider provider ? provider.spans(adapter, map) : new CallSpans() {};
    }

    /** Runs a call of the adapter in a span. */
    default <T extends @Nullable Object> T call(String operation, Supplier<T> body) {
        return body.get();
    }

    /** Like {@link #call}, for a call without a result. */
    default void run(String operation, Runnable body) {
        call(operation, () -> {
            body.run();
            return true;
        });
    }

    /** Like {@link #call}, but the span lasts until the future completes. */
    default <T> CompletableFuture<T> callAsync(String operation, Supplier<CompletableFuture<T>> body) {
        return body.get();
    }

    /** Returns a future whose stages belong to the current call. The futures of the node do not need this method. */
    default <T> CompletableFuture<T> continueAfter(CompletableFuture<T> future) {
        return future;
    }

    /** Returns a task that continues the trace of the calling thread on any thread. */
    default <T> Supplier<T> inCurrentTrace(Supplier<T> task) {
        return task;
    }

    /** Runs code of the application, such as a loader, whose calls to the node get their own spans. */
    default <T extends @Nullable Object> T callApplication(Supplier<T> code) {
        return code.get();
    }
}
