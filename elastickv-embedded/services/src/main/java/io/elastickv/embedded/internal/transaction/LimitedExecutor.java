package io.elastickv.embedded.internal.transaction;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the code of transactions on another executor, and limits how many transactions run at a time. A retry goes
 * before a first run, because a retry may hold locks for which other transactions are waiting. Thread-safe.
 */
final class LimitedExecutor {

    /** The executor for one transaction call. The call may have at most one waiting task at a time. */
    final class Client implements Executor {

        /** Guarded by the enclosing instance. */
        private boolean hasSubmitted;

        @Override
        public void execute(Runnable task) {
            synchronized (LimitedExecutor.this) {
                Map<Client, Runnable> waiting = hasSubmitted ? repeatedRuns : firstRuns;
                hasSubmitted = true;
                if (running == limit) {
                    waiting.put(this, task);
                    return;
                }
                running++;
            }
            start(task);
        }

        /**
         * Removes this call's waiting task from the queue, once the task is no longer needed. If the running tasks
         * never ended, the waiting task would otherwise occupy memory forever.
         */
        void discardWaitingTask() {
            synchronized (LimitedExecutor.this) {
                firstRuns.remove(this);
                repeatedRuns.remove(this);
            }
        }
    }

    private final Executor threads;
    private final int limit;

    // Guarded by this.
    private final Map<Client, Runnable> firstRuns = new LinkedHashMap<>();
    private final Map<Client, Runnable> repeatedRuns = new LinkedHashMap<>();
    private int running;

    LimitedExecutor(Executor threads, int limit) {
        this.threads = threads;
        this.limit = limit;
    }

    Client newClient() {
        return new Client();
    }

    private void start(Runnable task) {
        try {
            threads.execute(() -> {
                try {
                    task.run();
                } finally {
                    Runnable next = nextOrRelease();
                    if (next != null) {
                        start(next);
                    }
                }
            });
        } catch (RuntimeException | Error noThread) {
            synchronized (this) {
                running--;
            }
            throw noThread;
        }
    }

    private synchronized @Nullable Runnable nextOrRelease() {
        Map<Client, Runnable> waiting = repeatedRuns.isEmpty() ? firstRuns : repeatedRuns;
        if (waiting.isEmpty()) {
            running--;
            return null;
        }
        return waiting.remove(waiting.keySet().iterator().next());
    }
}
