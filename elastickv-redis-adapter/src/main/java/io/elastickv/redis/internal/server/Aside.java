package io.elastickv.redis.internal.server;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;

/**
 * Calls Netty on a thread that ends at once. Netty leaves objects with each thread that calls it, and the application's
 * own threads, such as those of an application server, would keep the application in memory after it was undeployed.
 */
final class Aside {

    private final ThreadFactory threads;

    Aside(ThreadFactory threads) {
        this.threads = threads;
    }

    /** Waits for the result, also on an interrupted thread. */
    <T> T call(Supplier<T> action) {
        CompletableFuture<T> result = new CompletableFuture<>();
        threads.newThread(() -> {
                    try {
                        result.complete(action.get());
                    } catch (Throwable e) {
                        result.completeExceptionally(e);
                    }
                })
                .start();
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e;
        }
    }
}
