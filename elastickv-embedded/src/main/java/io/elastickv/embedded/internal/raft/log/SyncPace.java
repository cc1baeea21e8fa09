package io.elastickv.embedded.internal.raft.log;

import java.util.concurrent.TimeUnit;

/**
 * Tracks recent sync latency, to decide whether an event loop may sync by itself. The writer thread measures, too: that
 * a slow disk is quick again is found out without holding up a loop. Of who has the {@link WriterRole}.
 */
final class SyncPace {

    /** What an event loop may wait for on average: no more than most clients wait for the network. */
    private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * Counts no more than that on average. From here on a frame is slow: it takes a quarter of the time between a
     * loop's ticks.
     */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * A starved loop waits as long for a processor: the usual period of a quota, which also shows in what is measured
     * here.
     */
    private static final long BEARABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Slow frames may take one part in so many of the time, whoever waits for them. */
    private static final int PARTS = 10;

    /**
     * So much of that time is saved up. A disk that several nodes sync is slow a few times a second, for some 10 ms:
     * that is no reason to hand each of the next frames to another thread.
     */
    private static final long MAX_SAVED_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A frame's share of the average: about the last eight count. */
    private static final int SHARE = 8;

    private long lastNanos;
    private long averageNanos;
    private long savedNanos = MAX_SAVED_NANOS;
    private long savedAtNanos;

    /** A frame was durable at {@code nowNanos} and took {@code tookNanos}. */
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

    /** What the last frame took. */
    long lastNanos() {
        return lastNanos;
    }

    /** Whether the next frame will most likely be durable in a moment. */
    boolean isQuick(long nowNanos) {
        return averageNanos < QUICK_NANOS && saved(nowNanos) > 0;
    }

    /** Whether a loop that is starved of processor time may wait for the next frame: unless the disk stalls. */
    boolean isBearable() {
        return lastNanos < BEARABLE_NANOS;
    }
}
