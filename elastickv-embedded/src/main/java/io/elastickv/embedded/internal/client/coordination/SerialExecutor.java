package io.elastickv.embedded.internal.client.coordination;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks one at a time in the order of their submission, without a thread of its own. A thread that finds the
 * executor idle runs tasks until none is left. That thread may be an event loop, so tasks must be short and must not
 * run the application's code. Urgent tasks overtake the other tasks.
 */
final class SerialExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(SerialExecutor.class);

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> urgentTasks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger unfinished = new AtomicInteger();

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
        do {
            try {
                Runnable urgent = urgentTasks.poll();
                (urgent != null ? urgent : tasks.remove()).run();
            } catch (RuntimeException | Error e) {
                LOG.error("an internal task of the lock service failed", e);
            }
        } while (unfinished.decrementAndGet() > 0);
    }
}
