package io.elastickv.embedded.internal.node.base;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Runs a task on request, at most once in an interval. Thread-safe. */
public final class Throttle {

    private final Runnable task;
    private final long leastNanos;
    private final LongSupplier nanos;
    private final AtomicLong lastNanos;

    /**
     * One that has not done it yet.
     *
     * @param leastNanos how long it does nothing after it has done it
     * @param nanos a monotonic clock
     */
    public Throttle(Runnable task, long leastNanos, LongSupplier nanos) {
        this.task = task;
        this.leastNanos = leastNanos;
        this.nanos = nanos;
        this.lastNanos = new AtomicLong(nanos.getAsLong() - leastNanos);
    }

    /** Asks for it; on the caller's thread. */
    public void ask() {
        long now = nanos.getAsLong();
        long last = lastNanos.get();
        if (now - last >= leastNanos && lastNanos.compareAndSet(last, now)) {
            task.run();
        }
    }
}
