package io.elastickv.embedded.internal.node.base;

import java.util.Collection;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * The periodic tasks that must continue even if the node's control thread, which normally runs them, is blocked.
 *
 * <p>When the process runs out of file descriptors, writing a file can block indefinitely. The node's control thread,
 * which normally runs the periodic tasks, can then get stuck. The thread may be writing a file itself, or may be
 * waiting for a lock that a blocked writer holds. The same holds for a disk that hangs. In both cases, a second thread
 * therefore also runs the tasks. Thread-safe.
 */
final class EssentialTasks {

    private final PeriodicTasks tasks = new PeriodicTasks(() -> false);
    private final AtomicBoolean running = new AtomicBoolean();

    /** The conditions that have held since they were passed to {@link #runWhile}. */
    private final Collection<BooleanSupplier> conditions = new ConcurrentLinkedQueue<>();

    /**
     * Adds a periodic task that must keep running during a shortage of file descriptors. The shortage can block the
     * node's control thread, which normally runs the task. While the shortage lasts, a second thread runs the task
     * every {@code millis} milliseconds.
     *
     * <p>This method returns a wrapper around {@code task}, and the thread that normally runs the task must run the
     * wrapper instead. During a shortage of file descriptors, a second thread runs the same wrapper. The wrapper holds
     * a lock while the task runs, so the two threads never run the task at the same time.
     */
    Runnable add(long millis, Runnable task) {
        Object lock = new Object();
        Runnable exclusive = () -> {
            synchronized (lock) {
                task.run();
            }
        };
        tasks.add(millis, false, exclusive);
        return exclusive;
    }

    /** Runs the tasks on {@code executor} while {@code condition} holds, unless they are already running there. */
    void runWhile(BooleanSupplier condition, Executor executor, LongConsumer park) {
        conditions.add(condition);
        executor.execute(() -> {
            // The outer loop closes a race. The condition may become true again after the inner loop ends but before
            // "running" is cleared. Another thread would then see "running" and do nothing. So this thread checks the
            // condition again after clearing the flag.
            while (isNeeded() && running.compareAndSet(false, true)) {
                try {
                    while (isNeeded()) {
                        tasks.beat();
                        park.accept(TimeUnit.MILLISECONDS.toNanos(PeriodicTasks.BEAT_MILLIS));
                    }
                } finally {
                    running.set(false);
                }
            }
        });
    }

    private boolean isNeeded() {
        conditions.removeIf(condition -> !condition.getAsBoolean());
        return !conditions.isEmpty();
    }
}
