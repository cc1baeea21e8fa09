package io.elastickv.embedded.internal.node.base;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.Environment;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delegates tasks to another executor and counts the unfinished tasks, so that {@link #close} can wait for the tasks to
 * finish. Thread-safe.
 */
public final class TrackedExecutor implements Executor {

    private static final Logger LOG = LoggerFactory.getLogger(TrackedExecutor.class);

    private final Executor target;
    private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
    private final Environment environment;

    @GuardedBy("this")
    private final Set<Task> unstarted = new LinkedHashSet<>();

    @GuardedBy("this")
    private int tasks;

    @GuardedBy("this")
    private boolean closed;

    public TrackedExecutor(Environment environment, Executor target) {
        this.environment = environment;
        this.target = target;
    }

    /**
     * Runs {@code task} on the target executor.
     *
     * @throws RejectedExecutionException if this executor or the target executor is closed
     */
    @Override
    public void execute(Runnable task) {
        Task tracked = new Task(task);
        boolean handedOn = false;
        try {
            synchronized (this) {
                checkOpen();
                unstarted.add(tracked);
                tasks++;
            }
            target.execute(tracked);
            handedOn = true;
        } finally {
            if (!handedOn && claim(tracked)) {
                end();
            }
        }
    }

    /** A task that runs at most once, even if both the target executor and {@link #close} try to run the task. */
    private final class Task implements Runnable {

        private final Runnable work;

        Task(Runnable work) {
            this.work = work;
        }

        @Override
        public void run() {
            if (claim(this)) {
                try {
                    work.run();
                } finally {
                    end();
                }
            }
        }
    }

    private synchronized boolean claim(Task task) {
        return unstarted.remove(task);
    }

    /**
     * Registers work that runs outside this executor. The caller must call {@link #end}, on any thread, when the work
     * is finished.
     *
     * @throws RejectedExecutionException if this executor is closed
     */
    public synchronized void begin() {
        checkOpen();
        tasks++;
    }

    private synchronized void checkOpen() {
        if (closed) {
            throw new RejectedExecutionException("the executor is closed");
        }
    }

    public synchronized void end() {
        tasks--;
        if (closed && tasks == 0) {
            finished.complete(true);
        }
    }

    /**
     * Rejects further tasks, runs the tasks that have not started, and waits up to {@code nanos} nanoseconds for the
     * other tasks. Returns whether all tasks have finished.
     */
    public boolean close(long nanos) {
        List<Task> waiting;
        synchronized (this) {
            closed = true;
            waiting = List.copyOf(unstarted);
        }
        // Run the unstarted tasks on this thread instead of waiting for them. The executor to which they were submitted
        // may have been shut down, and would then never run them.
        for (Task task : waiting) {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.warn("a background task failed while its replica was closing", e);
            }
        }
        return isIdle() || environment.await(finished, nanos);
    }

    private synchronized boolean isIdle() {
        return tasks == 0;
    }
}
