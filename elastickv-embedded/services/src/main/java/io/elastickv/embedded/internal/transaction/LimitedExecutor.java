package io.elastickv.embedded.internal.transaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.routing.Backlog;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the code of transactions on another executor, and limits how many transactions run at a time. A retry goes
 * before a first run, because a retry may hold locks for which other transactions are waiting. Thread-safe.
 */
final class LimitedExecutor {

    /** The executor for one transaction call. The call may have at most one waiting task at a time. */
    final class Client implements Executor {

        @GuardedBy("LimitedExecutor.this")
        private boolean hasSubmitted;

        /** The place of the first run, if that run had to wait. */
        @GuardedBy("LimitedExecutor.this")
        private Backlog.@Nullable Entry<Runnable> firstRun;

        private final long startNanos = nanos.getAsLong();
        private final long deadlineNanos;

        private Client(long deadlineNanos) {
            this.deadlineNanos = deadlineNanos;
        }

        @Override
        public void execute(Runnable task) {
            synchronized (LimitedExecutor.this) {
                boolean repeated = hasSubmitted;
                hasSubmitted = true;
                if (running == limit) {
                    if (repeated) {
                        repeatedRuns.put(this, task);
                    } else {
                        firstRun = firstRuns.add(task, startNanos, startNanos, deadlineNanos);
                    }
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
                if (firstRun != null) {
                    firstRuns.remove(firstRun);
                }
                repeatedRuns.remove(this);
            }
        }
    }

    private final Executor threads;
    private final int limit;
    private final LongSupplier nanos;

    @GuardedBy("this")
    private final Backlog<Runnable> firstRuns = new Backlog<>();

    @GuardedBy("this")
    private final Map<Client, Runnable> repeatedRuns = new LinkedHashMap<>();

    @GuardedBy("this")
    private int running;

    LimitedExecutor(Executor threads, int limit, LongSupplier nanos) {
        this.nanos = nanos;
        this.threads = threads;
        this.limit = limit;
    }

    Client newClient(long deadlineNanos) {
        return new Client(deadlineNanos);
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
        if (!repeatedRuns.isEmpty()) {
            return repeatedRuns.remove(repeatedRuns.keySet().iterator().next());
        }
        firstRuns.postponeLate(nanos.getAsLong());
        Backlog.Entry<Runnable> next = firstRuns.peek();
        if (next == null) {
            running--;
            return null;
        }
        firstRuns.remove(next);
        return next.work();
    }
}
