package io.elastickv.embedded.internal.heap;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the part of the application's heap that only soft references reach, and that the data may therefore take. Only
 * clearing the references reveals that part, so the budget asks shortly before it would refuse writes. Not thread-safe.
 */
final class SoftHeap {
    /** The pause after a clearing that has not made room is a minute, or this multiple of its duration. */
    private static final int PAUSE_FACTOR = 50;

    private static final long PAUSE_NANOS = 60_000_000_000L;

    /** The pause after a clearing that could not run, for example for lack of a thread. */
    private static final long RETRY_NANOS = 1_000_000_000L;

    /**
     * After a clearing that has freed nothing, the next clearing needs a growth of this multiple of marginBytes. The
     * node's own load appears as a smaller growth, and a clearing under that load keeps the heap full for seconds.
     */
    private static final int MARGINS_IF_NOTHING_WAS_SOFT = 4;

    /** After this time, one margin is enough again, because the application may have begun a small cache. */
    private static final long NOTHING_IS_SOFT_NANOS = 5 * PAUSE_NANOS;

    private final Collector collector;
    private final LongSupplier nanos;
    private final long marginBytes;

    private @Nullable CompletableFuture<Boolean> clearing;
    private boolean hasJustEnded;

    /** Whether the latest clearing has freed unexpectedly little, and counts only together with the next one. */
    private boolean isUnfinished;

    private long beganNanos;
    private long allowedNanos;
    private long nothingIsSoftUntilNanos;

    // The figures of the latest clearing.
    private long dataBytes;
    private long beforeBytes;
    private long strongBytes;
    private long freedBytes;

    SoftHeap(Collector collector, LongSupplier nanos, long marginBytes) {
        this.collector = collector;
        this.nanos = nanos;
        this.marginBytes = marginBytes;
        this.allowedNanos = nanos.getAsLong();
        this.nothingIsSoftUntilNanos = allowedNanos;
    }

    /** Returns whether a clearing is in progress, during which the heap cannot be measured. */
    boolean isClearing() {
        return clearing != null && !clearing.isDone();
    }

    /** Records the present sizes, and returns the part of the application that is not known to be soft. */
    long strongPartOf(long applicationBytes, long dataNowBytes) {
        hasJustEnded = clearing != null && clearing.join();
        if (clearing != null && !hasJustEnded) {
            allowedNanos = nanos.getAsLong() + RETRY_NANOS;
        }
        clearing = null;
        if (hasJustEnded && freedBytes > 0 && beforeBytes - applicationBytes < (beforeBytes - strongBytes) / 2) {
            // The application may have refilled its cache before the measurement.
            hasJustEnded = false;
            isUnfinished = true;
            freedBytes = 0;
        }
        if (hasJustEnded) {
            isUnfinished = false;
            dataBytes = dataNowBytes;
            strongBytes = applicationBytes;
            freedBytes = beforeBytes - applicationBytes > marginBytes ? beforeBytes - applicationBytes : 0;
            nothingIsSoftUntilNanos = nanos.getAsLong() + (freedBytes > 0 ? 0 : NOTHING_IS_SOFT_NANOS);
        }
        strongBytes = Math.min(strongBytes, applicationBytes + marginBytes);
        // The application may have replaced its soft objects by others, so the data can take their room only in steps.
        boolean isStillValid = dataNowBytes <= dataBytes + marginBytes;
        return isStillValid
                ? Math.max(Math.min(strongBytes, applicationBytes), applicationBytes - freedBytes)
                : applicationBytes;
    }

    /**
     * Starts a clearing if the application has grown since the latest one, and returns whether it has started. Call
     * this method only if the data is short of room.
     *
     * @param presumedStrongBytes the result of {@link #strongPartOf}
     */
    boolean clearIfGrown(long applicationBytes, long presumedStrongBytes) {
        long now = nanos.getAsLong();
        if (hasJustEnded) {
            allowedNanos = now + Math.max(PAUSE_NANOS, PAUSE_FACTOR * (now - beganNanos));
        }
        int margins = now - nothingIsSoftUntilNanos < 0 ? MARGINS_IF_NOTHING_WAS_SOFT : 1;
        if (presumedStrongBytes - strongBytes <= margins * marginBytes || now - allowedNanos < 0) {
            return false;
        }
        beganNanos = now;
        beforeBytes = isUnfinished ? Math.max(beforeBytes, applicationBytes) : applicationBytes;
        clearing = collector.clearSoftReferences();
        return true;
    }
}
