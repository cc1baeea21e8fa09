package io.elastickv.embedded.internal.lock;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks one at a time in the order of their submission, except that urgent tasks go first.
 *
 * <p>The executor has no thread of its own. If the executor is idle, the thread that submits a task runs the tasks.
 * That thread may be an event loop, so tasks must be short and must not run the application's code.
 */
final class SerialExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(SerialExecutor.class);

    /**
     * The maximum number of tasks that a submitting thread runs before it hands the rest to another thread. The
     * submitting thread may be an event loop or the timer thread. Keeping either thread busy for long would delay lease
     * renewals.
     */
    private static final int MAX_TASKS_PER_CALLER = 256;

    private final Executor backlog;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> urgentTasks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger unfinished = new AtomicInteger();

    /**
     * Creates an idle executor.
     *
     * @param backlog runs the tasks that remain when a calling thread has run its share
     */
    SerialExecutor(Executor backlog) {
        this.backlog = backlog;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        runUnlessBusy();
    }

    /** Runs a task ahead of all waiting tasks that are not urgent. */
    void executeUrgently(Runnable task) {
        urgentTasks.add(task);
        runUnlessBusy();
    }

    private void runUnlessBusy() {
        if (unfinished.getAndIncrement() > 0) {
            return;
        }
        for (int count = 1; runNext(); count++) {
            if (count % MAX_TASKS_PER_CALLER == 0 && handOver()) {
                return;
            }
        }
    }

    /** Returns whether another thread has taken over the remaining tasks. */
    private boolean handOver() {
        try {
            backlog.execute(() -> {
                while (runNext()) {
                    // This thread has no other duties, so it runs all tasks.
                }
            });
            return true;
        } catch (RuntimeException | Error e) {
            LOG.debug("no thread is available for the backlog of the lock service", e);
            return false;
        }
    }

    /** Runs one task, and returns whether more tasks are waiting. */
    private boolean runNext() {
        try {
            Runnable urgent = urgentTasks.poll();
            (urgent != null ? urgent : tasks.remove()).run();
        } catch (RuntimeException | Error e) {
            LOG.error("an internal task of the lock service failed", e);
        }
        return unfinished.decrementAndGet() > 0;
    }
}
