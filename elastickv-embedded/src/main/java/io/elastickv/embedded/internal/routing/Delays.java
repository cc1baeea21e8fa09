package io.elastickv.embedded.internal.routing;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Runs short tasks later, on a thread that exists only meanwhile. None is lost: from the close on they run at once.
 * Thread-safe.
 */
final class Delays {
    private final ScheduledThreadPoolExecutor timer;
    private final Map<Object, Runnable> waiting = new ConcurrentHashMap<>();

    Delays(String node) {
        timer = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, "elastickv-" + node + "-timer");
            thread.setDaemon(true);
            return thread;
        });
        timer.setKeepAliveTime(10, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        timer.setRemoveOnCancelPolicy(true);
    }

    /** Returns what cancels it. */
    Runnable after(long nanos, Runnable task) {
        Object key = new Object();
        waiting.put(key, task);
        try {
            Future<?> due = timer.schedule(() -> run(key), nanos, TimeUnit.NANOSECONDS);
            return () -> {
                waiting.remove(key);
                due.cancel(false);
            };
        } catch (RejectedExecutionException e) {
            run(key);
            return () -> {};
        }
    }

    private void run(Object key) {
        Runnable task = waiting.remove(key);
        if (task != null) {
            task.run();
        }
    }

    /** A random pause that doubles with each attempt, from about 0.2 ms to about 25 ms. */
    static long backoffNanos(int attempt) {
        return ThreadLocalRandom.current().nextLong(400_000L << Math.min(attempt, 7));
    }

    void close() {
        timer.shutdownNow();
        waiting.keySet().forEach(this::run);
    }
}
