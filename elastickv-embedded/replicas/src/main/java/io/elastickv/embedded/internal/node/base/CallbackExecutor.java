package io.elastickv.embedded.internal.node.base;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the application's callbacks on the executor that the application supplied. In two cases, a callback runs on one
 * of the node's threads instead:
 *
 * <ul>
 *   <li>The application's executor rejects the task, because the executor is full or shut down.
 *   <li>The application's executor accepts the task, but terminates without running the task.
 * </ul>
 *
 * <p>The {@code execute} method of the application's executor may block until the executor's queue has room, or may run
 * the task on the calling thread. This class therefore never calls {@code execute} from an event loop, but only from
 * threads that may block. Blocking an event loop could cause a deadlock, because a callback may be waiting for that
 * loop. Thread-safe.
 */
final class CallbackExecutor implements Executor {

    private static final Logger LOG = LoggerFactory.getLogger(CallbackExecutor.class);

    private final String node;
    private final Executor chosen;
    private final Executor own;
    /** The tasks that were submitted but have not started. */
    private final Set<OneShotTask> waiting = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean warned = new AtomicBoolean();

    /**
     * Creates an executor.
     *
     * @param chosen the executor that the application supplied
     * @param own the node's unbounded thread pool, whose threads may block
     */
    CallbackExecutor(String node, Executor chosen, Executor own) {
        this.node = node;
        this.chosen = chosen;
        this.own = own;
    }

    /** A task that runs only once, on whichever thread starts it first. */
    private final class OneShotTask implements Runnable {

        private final Runnable task;
        private final AtomicBoolean begun = new AtomicBoolean();

        OneShotTask(Runnable task) {
            this.task = task;
        }

        @Override
        public void run() {
            if (begun.compareAndSet(false, true)) {
                waiting.remove(this);
                task.run();
            }
        }
    }

    @Override
    public void execute(Runnable task) {
        OneShotTask once = new OneShotTask(task);
        waiting.add(once);
        try {
            own.execute(() -> handOver(once));
        } catch (RuntimeException | Error none) {
            waiting.remove(once);
            throw none; // No thread could be started. The caller submits the task again.
        }
    }

    private void handOver(OneShotTask once) {
        try {
            chosen.execute(once);
        } catch (Throwable e) { // Executors written in other JVM languages can throw checked exceptions.
            if (!warned.getAndSet(true)) {
                LOG.warn(
                        "node {}: the callback executor refuses tasks, so they run on the node's own threads. Give"
                                + " the executor a queue, and shut it down only after the node is closed.",
                        node,
                        e);
            }
            once.run();
        }
    }

    /** Runs the tasks that the application's executor dropped when it terminated. Must be called periodically. */
    void help() {
        if (!waiting.isEmpty() && chosen instanceof ExecutorService service && service.isTerminated()) {
            for (OneShotTask dropped : waiting) {
                own.execute(dropped);
            }
        }
    }
}
