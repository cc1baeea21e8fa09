package io.elastickv.embedded.internal.shared;

import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finishes work although the calling thread is interrupted, and leaves the thread's interrupt status set. Frameworks
 * interrupt their workers at shutdown, which is just when the application closes its resources.
 */
public final class Uninterruptibly {
    /** A wait that returns whether its condition became true in time. */
    public interface TimedWait {
        boolean await(long time, TimeUnit unit) throws InterruptedException;
    }

    private Uninterruptibly() {}

    /** Waits for at most {@code nanos} in total, and returns the result of the wait. */
    public static boolean await(long nanos, TimedWait wait) {
        long startNanos = System.nanoTime();
        boolean interrupted = false;
        try {
            // The first wait gets the exact timeout, because the real clock would make the simulation irreproducible.
            for (long left = nanos; ; left = nanos - (System.nanoTime() - startNanos)) {
                try {
                    return wait.await(left, TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Waits at most {@code seconds} for an executor that has been shut down, and returns whether it has ended. */
    public static boolean awaitEnd(ExecutorService executor, int seconds) {
        return await(TimeUnit.SECONDS.toNanos(seconds), executor::awaitTermination);
    }

    /** Waits at most {@code millis} for a thread to end. */
    public static void join(Thread thread, long millis) {
        await(
                TimeUnit.MILLISECONDS.toNanos(millis),
                (nanos, _) -> !thread.isAlive() || thread.join(Duration.ofNanos(nanos)));
    }

    /**
     * Runs a task on a new thread, waits for that thread to end, and rethrows the task's exception. On the caller's
     * thread, an interrupt would close the task's file channels, and end the waits inside other libraries.
     */
    public static void run(String threadName, Runnable task) {
        Worker worker = new Worker(threadName, task);
        try {
            worker.start();
        } catch (OutOfMemoryError e) {
            task.run(); // A process that has run out of threads must still be able to close its resources.
            return;
        }
        join(worker, Long.MAX_VALUE);
        if (worker.failure instanceof Error error) {
            throw error;
        }
        if (worker.failure != null) {
            throw worker.failure instanceof RuntimeException e ? e : new IllegalStateException(worker.failure);
        }
    }

    /** Returns the thread that waits in {@link #run} for the current thread, or else the current thread. */
    public static Thread caller() {
        return Thread.currentThread() instanceof Worker worker ? worker.caller : Thread.currentThread();
    }

    private static final class Worker extends Thread {
        final Thread caller = caller();
        volatile @Nullable Throwable failure;

        Worker(String name, Runnable task) {
            super(task, name);
            setDaemon(true);
            setUncaughtExceptionHandler((thread, e) -> failure = e);
        }
    }
}
