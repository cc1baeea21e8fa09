package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.common.Environment;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** The scheduler in a node's environment. The timer thread exists only while tasks are pending. */
final class SystemScheduler implements Scheduler {

    private final Environment environment;
    private final ScheduledExecutorService timer;
    private final Map<Object, Runnable> waiting = new ConcurrentHashMap<>();

    SystemScheduler(Environment environment, String node) {
        this.environment = environment;
        this.timer = environment.newTimer("elastickv-" + node + "-timer");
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
        return environment.nanoTime();
    }

    @Override
    public RandomGenerator random() {
        return environment.random();
    }

    @Override
    public long randomId() {
        return environment.secureRandom().nextLong();
    }

    @Override
    public BlockingQueue<Runnable> newCallerQueue() {
        return environment.newQueue();
    }

    @Override
    public void close() {
        timer.shutdownNow();
        waiting.keySet().forEach(this::run);
    }
}
