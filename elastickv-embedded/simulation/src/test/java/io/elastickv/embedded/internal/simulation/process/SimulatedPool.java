package io.elastickv.embedded.internal.simulation.process;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** A thread pool or timer of a simulated process. Tasks start in the order of submission. */
final class SimulatedPool extends AbstractExecutorService implements ScheduledExecutorService {
    /** The size of a pool that runs each task at once on the calling thread. */
    static final int CALLER_RUNS = 0;

    private final SimulatedProcess process;
    private final int size;
    private final Executor starter;
    private final Queue<Runnable> queue = new ArrayDeque<>();
    private final List<Thread> busy = new ArrayList<>();
    private final CompletableFuture<Boolean> terminated = new CompletableFuture<>();
    private boolean shutDown;

    SimulatedPool(SimulatedProcess process, int size, Executor starter) {
        this.starter = starter;
        this.process = process;
        this.size = size;
    }

    @Override
    public void execute(Runnable task) {
        checkOpen();
        if (size == CALLER_RUNS) {
            task.run();
        } else {
            queue.add(task);
            starter.execute(this::runNext);
        }
    }

    private void checkOpen() {
        if (shutDown) {
            throw new RejectedExecutionException("the pool is shut down");
        }
    }

    private void runNext() {
        if (busy.size() < size && !queue.isEmpty()) {
            busy.add(Thread.currentThread());
            try {
                queue.remove().run();
            } finally {
                busy.remove(Thread.currentThread());
            }
            if (!queue.isEmpty()) {
                starter.execute(this::runNext);
            }
            checkTermination();
        }
    }

    private void checkTermination() {
        if (shutDown && busy.isEmpty() && queue.isEmpty()) {
            terminated.complete(true);
        }
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return scheduleWithFixedDelay(task, delay, 0, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        throw new UnsupportedOperationException("the node schedules no tasks with results");
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long delay, long period, TimeUnit unit) {
        throw new UnsupportedOperationException("the node schedules no tasks at a fixed rate");
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long delay, TimeUnit unit) {
        checkOpen();
        Timed timed = new Timed(task, unit.toNanos(delay));
        timed.plan(unit.toNanos(first));
        return timed;
    }

    private final class Timed extends FutureTask<Boolean> implements ScheduledFuture<Boolean> {
        private final long periodNanos;
        private long dueNanos;

        Timed(Runnable task, long periodNanos) {
            super(task, true);
            this.periodNanos = periodNanos;
        }

        void plan(long nanos) {
            dueNanos = process.nanoTime() + nanos;
            process.after(Math.max(0, nanos), () -> {
                if (!shutDown && !isDone()) {
                    queue.add(this);
                    runNext();
                }
            });
        }

        @Override
        public void run() {
            if (periodNanos == 0) {
                super.run();
            } else if (runAndReset()) {
                plan(periodNanos);
            }
        }

        @Override
        protected void setException(Throwable failure) {
            super.setException(failure);
            if (!process.isDead()) {
                process.threads.fail(failure);
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueNanos - process.nanoTime(), TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }

    @Override
    public void shutdown() {
        shutDown = true;
        checkTermination();
    }

    @Override
    public List<Runnable> shutdownNow() {
        List<Runnable> dropped = List.copyOf(queue);
        queue.clear();
        busy.forEach(process::interrupt);
        shutdown();
        return dropped;
    }

    @Override
    public boolean isShutdown() {
        return shutDown;
    }

    @Override
    public boolean isTerminated() {
        return terminated.isDone();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return process.await(terminated, unit.toNanos(timeout));
    }
}
