package io.elastickv.benchmarks.measure;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Starts operations on a fixed schedule, however long earlier operations take. Each latency counts from the operation's
 * planned start, so a stall is charged to all the operations that it delays. Thread-safe.
 */
public final class OpenLoop {
    private final Recorder micros = new Recorder(3);
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong pending = new AtomicLong();
    private final Thread thread;
    private volatile boolean stopped;

    /** Starts the load on a thread of its own. The operations must end by a timeout of their own. */
    public OpenLoop(ClosedLoop.Operation operation, double perSecond) {
        thread = new Thread(() -> run(operation, perSecond), "open-loop");
        thread.setDaemon(true);
        thread.start();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback counts a failure.
    private void run(ClosedLoop.Operation operation, double perSecond) {
        long startNanos = System.nanoTime();
        for (long index = 0; !stopped; index++) {
            long plannedNanos = startNanos + (long) ((double) index * 1e9 / perSecond);
            parkUntil(plannedNanos);
            pending.incrementAndGet();
            operation.start(index).whenComplete((result, failure) -> {
                micros.recordValue((System.nanoTime() - plannedNanos) / 1_000);
                failed.addAndGet(failure == null ? 0 : 1);
                pending.decrementAndGet();
            });
        }
    }

    static void parkUntil(long nanos) {
        for (long left = nanos - System.nanoTime(); left > 0; left = nanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    /** Returns the latencies of the operations that have ended since the last call. */
    public Histogram takeLatencyMicros() {
        return micros.getIntervalHistogram();
    }

    /** Stops the load, waits for the operations in flight, and returns the number of failed operations. */
    public long stopAndCountFailed() throws InterruptedException {
        stopped = true;
        thread.join();
        while (pending.get() > 0) {
            Thread.sleep(10);
        }
        return failed.get();
    }
}
