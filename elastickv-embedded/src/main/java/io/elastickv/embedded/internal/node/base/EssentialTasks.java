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

    /** Adds a task, and returns the form of the task that the control thread must run. The two runs never overlap. */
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
            // The outer loop covers a condition that becomes true again just before the flag is cleared.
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
