package io.elastickv.embedded.internal.client.txn;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Runs at most a given number of tasks at a time on another executor, in the order of their arrival. Thread-safe. */
final class LimitedExecutor implements Executor {

    private final Executor threads;
    private final int limit;

    // Guarded by this.
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private int running;

    LimitedExecutor(Executor threads, int limit) {
        this.threads = threads;
        this.limit = limit;
    }

    @Override
    public void execute(Runnable task) {
        synchronized (this) {
            if (running == limit) {
                waiting.add(task);
                return;
            }
            running++;
        }
        start(task);
    }

    private void start(Runnable task) {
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
    }

    private synchronized @Nullable Runnable nextOrRelease() {
        Runnable next = waiting.poll();
        if (next == null) {
            running--;
        }
        return next;
    }
}
