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
     * A log write counts as slow if the write and its sync take at least this long. The value is a quarter of the event
     * loop's tick interval. Durations are also capped at this value before they enter the moving average.
     */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * The sync latency that an event loop tolerates when it is short of CPU time. Such an event loop may sync the log
     * itself if the last write and its sync took less than this limit.
     *
     * <p>An operating system usually grants a CPU quota for periods of 100 ms. An event loop that has used up its quota
     * must wait for the next period anyway. A loop that is short of CPU time can therefore also afford to wait up to
     * 100 ms for the disk.
     *
     * <p>The measured latency of a sync includes any wait for a CPU, so the disk may be faster than it appears.
     */
    private static final long TOLERABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The share of the elapsed time that slow log writes may take before the disk counts as slow: about a tenth
     * ({@code 1 / PARTS}). If slow writes take more time than that, {@link #isQuick} returns false, and event loops
     * leave the syncing to the writer thread.
     *
     * <p>The limit works like a token bucket. Each slow write, on any thread, subtracts its duration from a budget. The
     * budget regains 1 ms in every {@code PARTS} ms.
     */
    private static final int PARTS = 10;

    /**
     * The maximum size of the time budget for slow log writes. The duration of each slow write is subtracted from the
     * budget, and the budget refills over time. While the budget is exhausted, the log's writer thread syncs the log
     * instead of the event loops.
     *
     * <p>A disk that several nodes share stalls a few times per second, for tens of milliseconds each time. This
     * allowance for slow writes is large enough that event loops keep writing the log themselves after a single stall.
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
