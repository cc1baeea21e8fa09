package io.elastickv.embedded.internal.raft;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Detects whether an event loop is starved of CPU time, as in a container with a small CPU quota. A starved event loop
 * spends much more time waiting for a CPU than running.
 *
 * <p>An event loop that is short of CPU time should write the Raft log itself. Handing the write to the log's writer
 * thread would not help, because the writer thread would have to wait for a CPU too. Waking the writer thread would
 * also consume scarce CPU time.
 *
 * <p>Only the event loop's thread may use this class.
 */
final class Starvation {

    /**
     * The time over which the event loop's CPU use is measured. A container's CPU quota is typically granted per 100
     * ms, and the window covers two such periods.
     */
    private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /**
     * The threshold for CPU starvation. An event loop is starved if it waits for a CPU more than {@code RATIO} times as
     * long as it runs on a CPU.
     */
    private static final int RATIO = 2;

    /**
     * How long the event loop still counts as starved of CPU time after a measurement has detected starvation.
     *
     * <p>After detecting a shortage of CPU time, the event loop assumes for a while that the shortage continues,
     * because a measurement can miss it. For example, a thread may have to wait for a CPU at the end of a blocking disk
     * write. That wait looks like part of the write, so it is not counted as waiting for a CPU.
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
