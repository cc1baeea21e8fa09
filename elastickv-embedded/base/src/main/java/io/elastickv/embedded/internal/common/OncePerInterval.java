package io.elastickv.embedded.internal.common;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits a recurring action, usually a warning, to once per interval. The caller supplies the time, and must use the
 * same clock for all calls. Thread-safe.
 */
public final class OncePerInterval {
    private static final long NEVER = Long.MIN_VALUE;

    private final long intervalNanos;
    private final AtomicLong lastNanos;

    /** Creates a limiter that allows the first action immediately. */
    public OncePerInterval(Duration interval) {
        this(interval, NEVER);
    }

    private OncePerInterval(Duration interval, long lastNanos) {
        this.intervalNanos = interval.toNanos();
        this.lastNanos = new AtomicLong(lastNanos);
    }

    /** Returns a limiter that allows the first action one interval after {@code nowNanos}. */
    public static OncePerInterval delayed(Duration interval, long nowNanos) {
        return new OncePerInterval(interval, nowNanos);
    }

    /**
     * Returns whether the action may run now, and if so, starts a new interval. This method neither blocks nor
     * allocates memory.
     */
    public boolean tryAcquire(long nowNanos) {
        long last = lastNanos.get();
        return (last == NEVER || nowNanos - last >= intervalNanos) && lastNanos.compareAndSet(last, nowNanos);
    }
}
