package io.elastickv.embedded.internal.raft;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Detects whether an event loop is starved of CPU time, as in a container with a small CPU quota. A starved event loop
 * spends much more time waiting for a CPU than running.
 *
 * <p>An event loop that is starved of CPU time should write to the Raft log itself instead of handing the write to the
 * log's writer thread. That thread would have to wait for a CPU too, and waking it would consume scarce CPU time. Only
 * the event loop's thread may use this class.
 */
final class Starvation {

    /**
     * The time over which the event loop's CPU use is measured. A container's CPU quota is typically granted per 100
     * ms, and the window covers two such periods.
     */
    private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** An event loop is starved if its time spent waiting for a CPU exceeds its CPU time by this factor. */
    private static final int RATIO = 2;

    /**
     * How long the event loop continues to count as starved of CPU time after a measurement has detected starvation.
     * The result is kept because the next measurements can miss the starvation: if the thread waits for a CPU at the
     * end of a blocking system call, that wait looks like part of the call.
     */
    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final LongSupplier processorNanos;
    private long windowStartNanos;
    private long processorAtStart;
    private long restedAtStart;
    private long starvedUntilNanos;

    /**
     * Creates the detector.
     *
     * @param processorNanos supplies the event loop's total CPU time, or a negative value if the JVM cannot measure it
     */
    Starvation(long nowNanos, LongSupplier processorNanos) {
        this.processorNanos = processorNanos;
        windowStartNanos = nowNanos;
        starvedUntilNanos = nowNanos;
    }

    /**
     * Returns whether the event loop is starved.
     *
     * @param restedNanos the total time that the event loop has waited for anything other than a CPU
     */
    boolean isStarved(long nowNanos, long restedNanos) {
        long window = nowNanos - windowStartNanos;
        if (window >= WINDOW_NANOS) {
            long processor = processorNanos.getAsLong();
            long had = processor - processorAtStart;
            long keptWaiting = window - had - (restedNanos - restedAtStart);
            if (processor >= 0 && keptWaiting > RATIO * had) {
                starvedUntilNanos = nowNanos + LASTING_NANOS;
            }
            windowStartNanos = nowNanos;
            processorAtStart = processor;
            restedAtStart = restedNanos;
        }
        return nowNanos - starvedUntilNanos < 0;
    }
}
