package io.elastickv.embedded.internal.raft;

/**
 * The clock with which a leader timestamps commands. The clock follows the wall clock, but never falls behind the
 * largest timestamp in the log. That timestamp can be ahead of the wall clock if the previous leader's wall clock was
 * ahead. This clock then keeps advancing from the log's timestamp. If it stood still instead, all commands would get
 * the same timestamp, and no key would expire until the wall clock had caught up.
 *
 * <p>While this clock is ahead of the wall clock, it runs slightly slow, so that the wall clock eventually catches up.
 * Otherwise a single leader with a wrong wall clock would keep the log's timestamps ahead permanently.
 *
 * <p>This is a hybrid clock as in Kulkarni et al., "Logical Physical Clocks" (2014), with the monotonic clock in place
 * of the logical component. Only the group's event loop may use this class, except that {@link #aheadMillis()} is
 * thread-safe.
 */
public final class GroupClock {

    /**
     * While this clock is ahead of the wall clock, it loses one millisecond in every {@code SLOWER} milliseconds, so
     * that the wall clock catches up. As a side effect, a key with a time to live of several hours then expires some
     * minutes late.
     */
    private static final long SLOWER = 16;

    private long seenMillis = Long.MIN_VALUE;
    private long seenAtNanos;
    private volatile long aheadMillis;

    /** Advances this clock to {@code logMillis}, the largest timestamp in the log, if this clock is behind it. */
    public void observe(long logMillis, long wall, long nowNanos) {
        if (logMillis > millis(wall, nowNanos)) {
            seenMillis = logMillis;
            seenAtNanos = nowNanos;
        }
    }

    /** Returns the time in milliseconds since the epoch, given the wall-clock time {@code wall}. */
    public long millis(long wall, long nowNanos) {
        if (seenMillis == Long.MIN_VALUE) {
            return wall;
        }
        long passed = (nowNanos - seenAtNanos) / 1_000_000;
        long running = seenMillis + passed - passed / SLOWER;
        if (running <= wall) {
            seenMillis = Long.MIN_VALUE; // The wall clock has caught up.
            aheadMillis = 0;
            return wall;
        }
        aheadMillis = running - wall;
        return running;
    }

    /** Returns the milliseconds by which this clock is ahead of the local wall clock. May be called from any thread. */
    public long aheadMillis() {
        return aheadMillis;
    }
}
