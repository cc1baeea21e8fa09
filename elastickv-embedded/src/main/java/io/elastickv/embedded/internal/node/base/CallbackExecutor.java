package io.elastickv.embedded.internal.node.base;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the application's code on the executor that it has chosen, and what that does not run on threads of the node:
 * what it refuses because it is full or shut down, and what it drops when it ends. The executor is the application's
 * code, too: it may make whoever gives it work wait for room, or run the work at once. So it is only ever called on
 * threads that may block, never on an event loop, for which the work may be waiting. Thread-safe.
 */
final class CallbackExecutor implements Executor {

    private static final Logger LOG = LoggerFactory.getLogger(CallbackExecutor.class);

    private final String node;
    private final Executor chosen;
    private final Executor own;
    /** What has not begun. */
    private final Set<Handed> waiting = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean warned = new AtomicBoolean();

    /**
     * An executor.
     *
     * @param chosen by the application
     * @param own has a thread for whatever comes, which may block
     */
    CallbackExecutor(String node, Executor chosen, Executor own) {
        this.node = node;
        this.chosen = chosen;
        this.own = own;
    }

    /** One task: it runs once, wherever it begins first. */
    private final class Handed implements Runnable {

        private final Runnable task;
        private final AtomicBoolean begun = new AtomicBoolean();

        Handed(Runnable task) {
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
        Handed handed = new Handed(task);
        waiting.add(handed);
        try {
            own.execute(() -> handOver(handed));
        } catch (RuntimeException | Error none) {
            waiting.remove(handed);
            throw none; // no thread to be had: whoever hands it over tries it again
        }
    }

    private void handOver(Handed handed) {
        try {
            chosen.execute(handed);
        } catch (RuntimeException | Error e) {
            if (!warned.getAndSet(true)) {
                LOG.warn(
                        "node {}: the callback executor refuses tasks, which run on threads of the node instead; give"
                                + " it a queue, and shut it down after the node",
                        node,
                        e);
            }
            handed.run();
        }
    }

    /** Runs what an executor has dropped that has ended; to be called every now and then. */
    void help() {
        if (!waiting.isEmpty() && chosen instanceof ExecutorService service && service.isTerminated()) {
            for (Handed dropped : waiting) {
                own.execute(dropped);
            }
        }
    }
}
