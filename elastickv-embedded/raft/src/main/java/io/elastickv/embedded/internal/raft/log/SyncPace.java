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
     * <p>The limit is 100 ms because an operating system usually hands out CPU quota in periods of that length. An
     * event loop that has used up its quota is suspended until the next period, so it already suffers pauses of up to
     * 100 ms. Waiting equally long for the disk makes little difference to such a loop.
     *
     * <p>The measured latency of a sync includes any wait for a CPU, so the disk may be faster than it appears.
     */
    private static final long TOLERABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The share of the elapsed time that slow log writes may take before the disk counts as slow: about a tenth
     * ({@code 1 / PARTS}). If slow writes take more time than that, {@link #isQuick} returns false, and event loops
     * leave the syncing to the writer thread.
     *
     * <p>The time that slow log writes may take is tracked with a token bucket. Each slow write, on any thread, takes
     * its duration out of the bucket, and the bucket regains 1 ms in every {@code PARTS} ms. For example, the bucket
     * needs 200 ms to recover from a write that took 20 ms.
     */
    private static final int PARTS = 10;

    /**
     * How much time a burst of slow log writes may take before the disk counts as slow. Each slow write subtracts its
     * duration from a budget, which gradually refills up to this value. While the budget is used up, event loops
     * normally leave the syncing of the log to the background writer thread.
     *
     * <p>The value is large enough that a single disk stall does not make the disk count as slow. Stalls are normal on
     * a disk that several nodes share: they occur a few times per second, and last tens of milliseconds each.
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
