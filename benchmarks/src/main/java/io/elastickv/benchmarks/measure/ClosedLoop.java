package io.elastickv.benchmarks.measure;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * A load generator that keeps a fixed number of operations in flight. When an operation completes, the completing
 * thread starts the next operation. The loop runs until it is stopped or has started a given number of operations. An
 * operation counts toward the measurement window in which it completes. An instance can be used only once.
 */
public final class ClosedLoop implements Load {

    /** Starts an operation. */
    public interface Operation {
        /**
         * Starts an operation without waiting for it to complete.
         *
         * @param index the sequence number of the operation, starting at 0
         */
        CompletableFuture<?> start(long index);
    }

    private static final long HIGHEST_MICROS = TimeUnit.MINUTES.toMicros(2);

    private final Operation operation;
    private final long mostOperations;
    private final double nanosBetween;
    private final long beganNanos = System.nanoTime();
    private final AtomicLong started = new AtomicLong();
    private final LongAdder succeeded = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final Map<String, Long> failures = new ConcurrentHashMap<>();
    private final CountDownLatch lanes;
    private final Recorder latencyMicros = new Recorder(HIGHEST_MICROS, 3);
    private volatile boolean measuring;
    private volatile boolean stopped;

    /** Starts a loop that keeps {@code outstanding} operations in flight until the loop is stopped. */
    public ClosedLoop(Operation operation, int outstanding) {
        this(operation, outstanding, Long.MAX_VALUE);
    }

    /** Immediately starts {@code outstanding} operations. The loop starts at most {@code mostOperations} in total. */
    public ClosedLoop(Operation operation, int outstanding, long mostOperations) {
        this(operation, outstanding, mostOperations, Double.POSITIVE_INFINITY);
    }

    /** Starts a loop with a limited rate. An operation's latency then counts from its scheduled start. */
    public ClosedLoop(Operation operation, int outstanding, long mostOperations, double mostPerSecond) {
        this.nanosBetween = 1e9 / mostPerSecond;
        this.operation = operation;
        this.mostOperations = mostOperations;
        this.lanes = new CountDownLatch(outstanding);
        for (int i = 0; i < outstanding; i++) {
            new Lane().next();
        }
    }

    /** Runs {@code count} operations, and returns how many of them have not succeeded within 30 minutes. */
    public static long complete(long count, int outstanding, Operation operation) throws InterruptedException {
        ClosedLoop loop = new ClosedLoop(operation, outstanding, count);
        loop.awaitEnd(30, TimeUnit.MINUTES);
        loop.stop();
        return count - loop.succeeded();
    }

    @Override
    public long succeeded() {
        return succeeded.sum();
    }

    /** Returns the number of operations that have failed so far. */
    public long failed() {
        return failed.sum();
    }

    /** Returns the number of failures so far for each exception type. */
    public Map<String, Long> failures() {
        return new TreeMap<>(failures);
    }

    /** Records the latency of successful operations from now until {@link #stop} is called. */
    public void measure() {
        measuring = true;
    }

    /** Returns the latencies, in microseconds, that were recorded since the previous call. */
    public Histogram takeLatencyMicros() {
        return latencyMicros.getIntervalHistogram();
    }

    /** Stops starting operations and recording latencies. */
    public void stop() {
        measuring = false;
        stopped = true;
    }

    /**
     * Waits until no operation is in flight.
     *
     * @return false if operations were still in flight after {@code timeout}
     */
    public boolean awaitEnd(long timeout, TimeUnit unit) throws InterruptedException {
        return lanes.await(timeout, unit);
    }

    /**
     * Stops the loop, waits for the operations in flight and returns the number of failed operations. If any operations
     * are still in flight after a minute, they together count as one more failure.
     */
    @Override
    public long stopAndCountFailed() throws InterruptedException {
        stop();
        boolean ended = awaitEnd(1, TimeUnit.MINUTES);
        return failed() + (ended ? 0 : 1);
    }

    private void ended(long startNanos, @Nullable Throwable failure) {
        if (failure == null) {
            succeeded.increment();
            if (measuring) {
                long micros = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNanos);
                latencyMicros.recordValue(Math.min(micros, HIGHEST_MICROS));
            }
            return;
        }
        failed.increment();
        Throwable cause = failure.getCause() != null ? failure.getCause() : failure;
        String kind = cause.getClass().getSimpleName();
        if (failures.merge(kind, 1L, Long::sum) == 1) {
            System.out.println("first " + kind + ": " + cause.getMessage());
        }
    }

    /** A chain of operations in which each operation starts after the previous one completes. */
    private final class Lane {

        /**
         * The number of operations that are due to be started. If an operation completes immediately, its callback only
         * increments this counter, and a loop starts the next operation. This avoids recursion.
         */
        private final AtomicInteger due = new AtomicInteger();

        void next() {
            if (due.getAndIncrement() == 0) {
                do {
                    start();
                } while (due.decrementAndGet() != 0);
            }
        }

        private void start() {
            long index = stopped ? mostOperations : started.getAndIncrement();
            if (index >= mostOperations) {
                lanes.countDown();
                return;
            }
            if (nanosBetween == 0) {
                send(index, System.nanoTime());
            } else {
                long dueNanos = beganNanos + (long) (index * nanosBetween);
                CompletableFuture.delayedExecutor(dueNanos - System.nanoTime(), TimeUnit.NANOSECONDS, Runnable::run)
                        .execute(() -> send(index, dueNanos));
            }
        }

        private void send(long index, long startNanos) {
            CompletableFuture<?> future;
            try {
                future = operation.start(index);
            } catch (RuntimeException e) {
                future = CompletableFuture.failedFuture(e);
            }
            CompletableFuture<?> ending = future.whenComplete((result, failure) -> {
                ended(startNanos, failure);
                next();
            });
            if (ending.isCompletedExceptionally() && !future.isCompletedExceptionally()) {
                throw new IllegalStateException(
                        "the benchmark itself failed",
                        ending.handle((r, e) -> e).getNow(null));
            }
        }
    }
}
