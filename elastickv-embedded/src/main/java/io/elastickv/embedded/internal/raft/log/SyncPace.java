package io.elastickv.embedded.internal.raft.log;

import java.util.concurrent.TimeUnit;

/**
 * Tracks recent sync latency, to decide whether an event loop may sync the log itself instead of leaving that to the
 * log's background writer thread. While the disk is slow, only the background thread syncs. Its syncs are measured too,
 * so no event loop has to risk a slow sync to find out that the disk is fast again.
 *
 * <p>Only the thread that currently has the right to write the log (the {@link WriterRole}) may use this class.
 */
final class SyncPace {

    /**
     * An event loop may sync the log itself only while a write and its sync together take less than this value on
     * average. Blocking the event loop for this long adds no more delay than most clients already have from the
     * network.
     */
    private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * A write and its sync count as slow if together they take at least this long. The value is a quarter of the
     * interval between an event loop's timer ticks. Each measured latency is capped at this value before it is added to
     * the moving average of latencies.
     */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * An event loop that is starved of CPU time may sync the log itself if the last write and sync together took less
     * than this limit. The limit equals the usual period of an operating system's CPU quota. An event loop that has
     * used up its quota waits that long for a CPU anyway, so an equally long wait for the disk is tolerable. Also, the
     * measured time includes any wait for a CPU, so the disk may be faster than it appears.
     */
    private static final long TOLERABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * Determines how fast the time budget for slow writes refills: it grows by {@code 1 / PARTS} of the elapsed time.
     * The duration of each slow write is subtracted from the budget, whichever thread performs the write. While the
     * budget is exhausted, {@link #isQuick} returns false.
     */
    private static final int PARTS = 10;

    /**
     * The upper limit of the time budget for slow writes. Each slow write uses up some of the budget, and event loops
     * may sync the log themselves only while some is left.
     *
     * <p>A disk that several nodes share stalls for tens of milliseconds a few times per second. The budget keeps one
     * such stall from moving all following writes to the writer thread.
     */
    private static final long MAX_SAVED_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * Each latency sample has the weight {@code 1 / SHARE} in the moving average, so the average reflects about the
     * last eight log writes.
     */
    private static final int SHARE = 8;

    private long lastNanos;
    private long averageNanos;
    private long savedNanos = MAX_SAVED_NANOS;
    private long savedAtNanos;

    /** Records that a frame took {@code tookNanos} and became durable at {@code nowNanos}. */
    void took(long tookNanos, long nowNanos) {
        lastNanos = tookNanos;
        averageNanos += (Math.min(tookNanos, SLOW_NANOS) - averageNanos) / SHARE;
        if (tookNanos >= SLOW_NANOS) {
            savedNanos = saved(nowNanos) - tookNanos;
            savedAtNanos = nowNanos;
        }
    }

    private long saved(long nowNanos) {
        if (savedNanos == MAX_SAVED_NANOS) {
            return savedNanos;
        }
        return Math.min(MAX_SAVED_NANOS, savedNanos + (nowNanos - savedAtNanos) / PARTS);
    }

    /** Returns the latency of the last frame. */
    long lastNanos() {
        return lastNanos;
    }

    /** Returns whether the next frame is likely to become durable quickly. */
    boolean isQuick(long nowNanos) {
        return averageNanos < QUICK_NANOS && saved(nowNanos) > 0;
    }

    /**
     * Returns whether an event loop that is starved of CPU time may write and sync the log itself. It may, unless the
     * last write and sync took {@link #TOLERABLE_NANOS} or longer.
     */
    boolean isTolerable() {
        return lastNanos < TOLERABLE_NANOS;
    }
}
