package io.elastickv.embedded.internal.routing;

import java.security.SecureRandom;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** The scheduler of a real node. The timer thread exists only while tasks are pending. */
final class SystemScheduler implements Scheduler {
    private final SecureRandom identifiers = new SecureRandom();
    private final ScheduledThreadPoolExecutor timer;
    private final Map<Object, Runnable> waiting = new ConcurrentHashMap<>();

    SystemScheduler(String node) {
        timer = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, "elastickv-" + node + "-timer");
            thread.setDaemon(true);
            return thread;
        });
        timer.setKeepAliveTime(10, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        timer.setRemoveOnCancelPolicy(true);
    }

    @Override
    public Runnable after(long nanos, Runnable task) {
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

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public RandomGenerator random() {
        return ThreadLocalRandom.current();
    }

    @Override
    public long randomId() {
        return identifiers.nextLong();
    }

    @Override
    public BlockingQueue<Runnable> newCallerQueue() {
        return new LinkedBlockingQueue<>();
    }

    @Override
    public void close() {
        timer.shutdownNow();
        waiting.keySet().forEach(this::run);
    }
}
