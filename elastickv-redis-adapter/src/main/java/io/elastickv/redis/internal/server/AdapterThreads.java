package io.elastickv.redis.internal.server;

import io.elastickv.embedded.internal.shared.Uninterruptibly;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Names the adapter's threads {@code elastickv-<node>-redis-<n>}. */
final class AdapterThreads implements ThreadFactory {

    private final String prefix;
    private final AtomicInteger count = new AtomicInteger();

    AdapterThreads(String node) {
        prefix = "elastickv-" + node + "-redis-";
    }

    @Override
    public Thread newThread(Runnable task) {
        Thread thread = new FastThreadLocalThread(task, prefix + count.getAndIncrement());
        thread.setDaemon(true);
        return thread;
    }

    /**
     * Makes a call to Netty on a short-lived thread, to prevent a memory leak. Netty stores thread-local objects in
     * every thread that calls it. In a long-lived thread of an application server, these objects would keep an
     * application in memory after it has been undeployed.
     *
     * <p>Waits for the result, even if the calling thread is interrupted.
     */
    <T> T callOnNewThread(Supplier<T> action) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Uninterruptibly.run(prefix + count.getAndIncrement(), () -> result.complete(action.get()));
        return result.join();
    }
}
