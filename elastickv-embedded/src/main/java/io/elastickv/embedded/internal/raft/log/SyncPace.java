package io.elastickv.embedded.internal.raft.log;

import java.util.concurrent.TimeUnit;

/**
 * Tracks the recent sync latency, to decide whether an event loop may sync the log itself. While the disk is slow, only
 * the log's background writer thread syncs.
 *
 * <p>The syncs of the background writer thread are measured too. These measurements show when a slow disk has become
 * fast again, so no event loop has to risk a slow sync to find out.
 *
 * <p>Only the thread that currently has the right to write the log (the {@link WriterRole}) may use this class.
 */
final class SyncPace {

    /**
     * The limit on the average duration of a log write and its sync. An event loop may sync the log itself only while
     * the average is below this limit. Blocking the event loop for this long is acceptable, because the network already
     * delays most clients at least as much.
     */
    private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * The duration from which a log write and its sync count as slow. The value is a quarter of the interval between an
     * event loop's timer ticks. In the moving average of latencies, a longer duration counts as exactly this value.
     */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * The sync latency that an event loop tolerates when it is short of CPU time. Such an event loop may sync the log
     * itself if the last write and its sync took less than this limit.
     *
     * <p>The limit equals the usual period of an operating system's CPU quota. After using up its quota, an event loop
     * waits that long for a CPU anyway, so an equally long wait for the disk is tolerable. The measured latency also
     * includes any wait for a CPU, so the disk may be faster than it appears.
     */
    private static final long TOLERABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * Sets how fast the time budget for slow log writes refills. The duration of each slow write, on any thread, is
     * subtracted from the budget. The budget grows again by {@code 1 / PARTS} of the elapsed time. While the budget is
     * exhausted, {@link #isQuick} returns false, so event loops leave the syncing to the writer thread.
     */
    private static final int PARTS = 10;

    /**
     * The maximum size of the time budget for slow log writes. The duration of each slow write is subtracted from the
     * budget. Event loops may sync the log themselves only while the budget is positive.
     *
     * <p>A disk that several nodes share stalls for tens of milliseconds a few times per second. The time budget for
     * slow writes absorbs one such stall. Event loops can thus keep writing the log themselves after the stall, instead
     * of handing all following writes to the writer thread.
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
     * Returns whether an event loop that is short of CPU time may write and sync the log itself. The result is true if
     * the last write and its sync took less than {@link #TOLERABLE_NANOS}.
     */
    boolean isTolerable() {
        return lastNanos < TOLERABLE_NANOS;
    }
}
