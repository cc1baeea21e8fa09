package io.elastickv.embedded.internal.raft.log;

import java.util.concurrent.TimeUnit;

/**
 * Tracks recent sync latency, to decide whether an event loop may sync the log itself. While the disk is slow, only the
 * writer thread syncs. Its syncs are measured too, so this class detects that the disk has become fast again without
 * blocking an event loop. Only the thread that holds the {@link WriterRole} may use this class.
 */
final class SyncPace {

    /**
     * An event loop may sync the log itself only while the average latency of a write and sync is below this value. The
     * value is no more than the network latency of most clients.
     */
    private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * A write and sync that takes at least this long counts as slow. The value is a quarter of an event loop's tick
     * interval. Each latency sample is capped at this value before it enters the average.
     */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * An event loop that is starved of CPU time may sync the log itself as long as the last write and sync took less
     * than this value. The value is the usual period of a CPU quota. A starved event loop waits that long for a CPU
     * anyway, and the throttling also inflates the measured latency.
     */
    private static final long TOLERABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * Slow writes have a time budget, which grows by {@code 1 / PARTS} of the elapsed time. Each slow write is charged
     * to the budget, regardless of which thread performs it. While the budget is exhausted, the disk does not count as
     * fast.
     */
    private static final int PARTS = 10;

    /**
     * The maximum time budget for slow writes that can accumulate. The budget allows event loops to keep syncing the
     * log themselves despite an occasional slow write. A disk that several nodes share stalls for tens of milliseconds
     * a few times per second, and such a stall should not move all following writes to the writer thread.
     */
    private static final long MAX_SAVED_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Each sample has the weight {@code 1 / SHARE} in the moving average, so about the last eight frames count. */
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
     * Returns whether a CPU-starved event loop may wait for the next frame, which is true unless the disk is stalling.
     */
    boolean isTolerable() {
        return lastNanos < TOLERABLE_NANOS;
    }
}
