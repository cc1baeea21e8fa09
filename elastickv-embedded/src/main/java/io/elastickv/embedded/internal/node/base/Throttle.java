package io.elastickv.embedded.internal.node.base;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Runs a task on request, but at most once per interval. Thread-safe. */
public final class Throttle {

    private final Runnable task;
    private final long leastNanos;
    private final LongSupplier nanos;
    private final AtomicLong lastNanos;

    /**
     * Creates a throttle whose first request runs the task.
     *
     * @param leastNanos the minimum interval between two runs, in nanoseconds
     * @param nanos a monotonic clock
     */
    public Throttle(Runnable task, long leastNanos, LongSupplier nanos) {
        this.task = task;
        this.leastNanos = leastNanos;
        this.nanos = nanos;
        this.lastNanos = new AtomicLong(nanos.getAsLong() - leastNanos);
    }

    /** Runs the task on the calling thread, unless the task already ran within the interval. */
    public void ask() {
        long now = nanos.getAsLong();
        long last = lastNanos.get();
        if (now - last >= leastNanos && lastNanos.compareAndSet(last, now)) {
            task.run();
        }
    }
}
