package io.elastickv.embedded.internal.node.base;

import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * The periodic tasks that must continue even if the node's control thread, which normally runs them, is blocked.
 *
 * <p>When the process runs out of file descriptors, writing a file can block indefinitely. The control thread can then
 * be stuck in its own write, or wait for a lock that another writing thread holds. During such a shortage, a second
 * thread also runs these tasks. Thread-safe.
 */
final class EssentialTasks {

    private final PeriodicTasks tasks = new PeriodicTasks(() -> false);
    private final AtomicBoolean running = new AtomicBoolean();

    /**
     * Adds a task that a second thread runs every {@code millis} milliseconds while the node's control thread may be
     * blocked. Returns a wrapper of the task, which the control thread must run instead of the task itself. The wrapper
     * holds a lock, so the two threads never run the task at the same time.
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
    void runWhile(BooleanSupplier condition, Executor executor) {
        executor.execute(() -> {
            // The condition may become true again after the inner loop ends but before the running flag is cleared. No
            // other thread takes over in that case, so the outer loop checks the condition again.
            while (condition.getAsBoolean() && running.compareAndSet(false, true)) {
                try {
                    while (condition.getAsBoolean()) {
                        tasks.beat();
                        LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(PeriodicTasks.BEAT_MILLIS));
                    }
                } finally {
                    running.set(false);
                }
            }
        });
    }
}
