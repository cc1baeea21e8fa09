package io.elastickv.embedded.internal.node.base;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Delegates tasks to another executor and counts the unfinished ones, so that closing can wait for them. Thread-safe.
 */
public final class TrackedExecutor implements Executor {

    private final Executor target;

    // Guarded by this.
    private int tasks;
    private boolean closed;

    public TrackedExecutor(Executor target) {
        this.target = target;
    }

    /**
     * Runs {@code task} on the target executor.
     *
     * @throws RejectedExecutionException if this executor or the target executor is closed
     */
    @Override
    public void execute(Runnable task) {
        begin();
        boolean handedOn = false;
        try {
            target.execute(() -> {
                try {
                    task.run();
                } finally {
                    end();
                }
            });
            handedOn = true;
        } finally {
            if (!handedOn) {
                end();
            }
        }
    }

    /**
     * Registers work that runs outside this executor. The caller must call {@link #end}, on any thread, when the work
     * is finished.
     *
     * @throws RejectedExecutionException if this executor is closed
     */
    public synchronized void begin() {
        if (closed) {
            throw new RejectedExecutionException("the executor is closed");
        }
        tasks++;
    }

    public synchronized void end() {
        tasks--;
        notifyAll();
    }

    /**
     * Rejects further tasks and waits up to {@code nanos} nanoseconds for the accepted tasks. Returns whether all of
     * them have finished.
     */
    public synchronized boolean close(long nanos) {
        closed = true;
        long deadline = System.nanoTime() + nanos;
        boolean interrupted = false;
        while (tasks > 0) {
            long left = (deadline - System.nanoTime()) / 1_000_000;
            if (left <= 0) {
                break;
            }
            try {
                wait(left);
            } catch (InterruptedException e) {
                interrupted = true;
                break;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return tasks == 0;
    }
}
