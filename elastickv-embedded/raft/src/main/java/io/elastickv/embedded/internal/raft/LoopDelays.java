package io.elastickv.embedded.internal.raft;

import org.jspecify.annotations.Nullable;

/** Measures how long an event loop's work waits for the loop and for the disk. Thread-safe. */
public final class LoopDelays {
    private static final long LONG_SYNC_NANOS = 50_000_000L;

    /** A period in which the event loop itself has synced the log. */
    public record BlockingSync(long startNanos, long endNanos) {}

    private volatile @Nullable BlockingSync lastLongSync;
    private double stallArea;
    private long syncNanos;
    private long syncs;

    LoopDelays() {}

    synchronized void tickWasLate(long nanos) {
        // Work that arrives during a stall waits for half of the stall on average.
        stallArea += nanos / 2.0 * nanos;
    }

    synchronized void synced(long nanos) {
        syncNanos += nanos;
        syncs++;
    }

    /** Returns the mean wait of work that arrived at a random moment in the time since the last call. */
    public synchronized long takeStallNanos(long elapsedNanos) {
        long mean = (long) (stallArea / Math.max(1, elapsedNanos));
        stallArea = 0;
        return mean;
    }

    /** Returns the mean duration of the log writes since the last call, or -1 if there was none. */
    public synchronized long takeSyncNanos() {
        long mean = syncs == 0 ? -1 : syncNanos / syncs;
        syncNanos = 0;
        syncs = 0;
        return mean;
    }

    void blockedBySync(long startNanos, long endNanos) {
        if (endNanos - startNanos >= LONG_SYNC_NANOS) {
            lastLongSync = new BlockingSync(startNanos, endNanos);
        }
    }

    /** Returns the last sync that has blocked the event loop noticeably, or null. */
    public @Nullable BlockingSync lastLongSync() {
        return lastLongSync;
    }
}
