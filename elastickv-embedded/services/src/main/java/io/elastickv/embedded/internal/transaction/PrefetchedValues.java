package io.elastickv.embedded.internal.transaction;

import io.elastickv.embedded.internal.collection.HeapLimits;
import java.util.concurrent.TimeUnit;

/**
 * Limits the large values that batches have fetched in advance and hold while they wait for a thread. The size of a
 * value is unknown before the fetch, so a batch that finds no room drops its values and starts again later.
 * Thread-safe.
 */
final class PrefetchedValues {
    /** Values up to this total size are not counted. */
    static final int SMALL_BYTES = 16 * 1024;

    /** The postponed batches together start again about once in this time. */
    private static final long SPACING_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final long MAX_BYTES = HeapLimits.FREE_BYTES / 8;

    private long heldBytes;
    private int postponed;

    /** Counts the values of a batch until {@link #release} is called, or returns false if they do not fit. */
    synchronized boolean tryHold(long bytes) {
        boolean fits = heldBytes == 0 || heldBytes + bytes <= MAX_BYTES;
        heldBytes += fits ? bytes : 0;
        return fits;
    }

    synchronized void release(long bytes) {
        heldBytes -= bytes;
    }

    /** Returns how long a batch that found no room should pause. The batch must call {@link #resumed} afterwards. */
    synchronized long postpone() {
        return ++postponed * SPACING_NANOS;
    }

    synchronized void resumed() {
        postponed--;
    }
}
