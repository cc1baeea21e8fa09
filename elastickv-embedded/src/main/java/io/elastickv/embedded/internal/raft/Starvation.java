package io.elastickv.embedded.internal.raft;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Whether an event loop is starved of processor time, as in a container with a small quota: it waits for a processor
 * much longer than it has one. A second thread then gets nothing more done, and waking it costs what there is least of.
 * For the loop's thread.
 */
final class Starvation {

    /** Over so long it is averaged how the loop fares: two periods of a usual quota. */
    private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** A loop is starved that has waited for a processor so many times as long as it has had one. */
    private static final int RATIO = 2;

    /** It counts as starved for so long then: a wait for a processor at the end of a system call cannot be seen. */
    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final LongSupplier processorNanos;
    private long windowStartNanos;
    private long processorAtStart;
    private long restedAtStart;
    private long starvedUntilNanos;

    /** {@code processorNanos} tells the processor time that the loop has had; negative if the JVM does not know. */
    Starvation(long nowNanos, LongSupplier processorNanos) {
        this.processorNanos = processorNanos;
        windowStartNanos = nowNanos;
        starvedUntilNanos = nowNanos;
    }

    /** {@code restedNanos} is for how long the loop has waited so far for anything other than a processor. */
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
