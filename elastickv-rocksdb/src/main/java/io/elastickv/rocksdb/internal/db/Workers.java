package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.node.base.NodeThreads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The threads for the background work of a node's databases. The number of threads does not depend on the number of
 * databases, because no task occupies a thread while it waits for RocksDB or for another task. Thread-safe.
 *
 * <p>After {@link #shutDown}, a task runs in its caller, where it fails at once because its database is closed.
 */
public final class Workers implements Executor {

    private static final int THREADS = 4;

    private final ThreadPoolExecutor files;
    private final ThreadPoolExecutor upkeep;
    private final ScheduledThreadPoolExecutor polls;

    Workers(String node) {
        files = pool(THREADS, NodeThreads.named(node, "disk-worker"));
        upkeep = pool(1, NodeThreads.named(node, "disk-upkeep"));
        polls = new ScheduledThreadPoolExecutor(2, NodeThreads.named(node, "disk-poller"));
        polls.setKeepAliveTime(10, TimeUnit.SECONDS);
        polls.allowCoreThreadTimeOut(true);
    }

    static ThreadPoolExecutor pool(int threads, ThreadFactory factory) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                factory,
                (task, ended) -> task.run());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** Runs a task that links or deletes files. The task must not wait for another task. */
    @Override
    public void execute(Runnable task) {
        files.execute(task);
    }

    /** Returns the thread on which one store at a time compacts its deleted data. */
    public Executor upkeep() {
        return upkeep;
    }

    /** Polls a condition. The future completes when the condition holds, and fails if the condition throws. */
    CompletableFuture<?> when(BooleanSupplier condition, long pollNanos) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        poll(condition, 0, pollNanos, result);
        return result;
    }

    private void poll(BooleanSupplier condition, long delayNanos, long pollNanos, CompletableFuture<Boolean> result) {
        Runnable check = () -> {
            try {
                if (condition.getAsBoolean()) {
                    result.complete(true);
                } else {
                    poll(condition, pollNanos, pollNanos, result);
                }
            } catch (RuntimeException | Error e) {
                result.completeExceptionally(new CompletionException(e));
            }
        };
        try {
            var _ = polls.schedule(check, delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            check.run();
        }
    }

    /** Ends the threads after the queued tasks. */
    void shutDown() {
        List.of(upkeep, polls, files).forEach(ExecutorService::shutdown);
    }

    void awaitEnd(long seconds) throws InterruptedException {
        for (ExecutorService pool : List.of(upkeep, polls, files)) {
            pool.awaitTermination(seconds, TimeUnit.SECONDS);
        }
    }
}
