package io.elastickv.embedded.internal.node.base;

import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * The periodic tasks that must continue while the control thread is blocked. The control thread writes files, and needs
 * locks that other threads hold while they write files, so a shortage of file descriptors can block it indefinitely.
 * During such a shortage, a second thread also runs these tasks. Thread-safe.
 */
final class EssentialTasks {

    private final PeriodicTasks tasks = new PeriodicTasks(() -> false);
    private final AtomicBoolean running = new AtomicBoolean();

    /**
     * Adds a task for the second thread, and returns a wrapper of the task for the control thread to run. The wrapper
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
