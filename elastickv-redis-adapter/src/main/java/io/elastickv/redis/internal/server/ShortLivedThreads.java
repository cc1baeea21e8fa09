package io.elastickv.redis.internal.server;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;

/**
 * Makes calls to Netty on a short-lived thread, to prevent a memory leak. Netty stores thread-local objects in every
 * thread that calls it. In a long-lived thread of an application server, these objects would keep an application in
 * memory after it has been undeployed.
 */
final class ShortLivedThreads {

    private final ThreadFactory threads;

    ShortLivedThreads(ThreadFactory threads) {
        this.threads = threads;
    }

    /** Runs the action on a new thread and waits for the result, even if the calling thread is interrupted. */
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
