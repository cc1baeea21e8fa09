package io.elastickv.embedded.internal.raft;

/**
 * The clock with which a leader timestamps commands. The clock follows the wall clock, but never falls behind the
 * largest timestamp in the log. If the log is ahead, the clock keeps advancing from the log's timestamp. Otherwise a
 * leader whose wall clock is behind that of its predecessor would give all commands the same timestamp, and no key
 * would expire until the wall clock had caught up.
 *
 * <p>While it is ahead, this clock runs slightly slow, so that the wall clock eventually catches up. Without this
 * slewing, a single clock that was once ahead would skew the log's time permanently.
 *
 * <p>This is a hybrid clock as in Kulkarni et al., "Logical Physical Clocks" (2014), with the monotonic clock in place
 * of the logical component. Only the group's event loop may use this class, except that {@link #aheadMillis()} is
 * thread-safe.
 */
final class GroupClock {

    /**
     * While the log is ahead, the clock runs slow by {@code 1 / SLOWER}. A time to live of hours then lasts minutes
     * longer.
     */
    private static final long SLOWER = 16;

    private long seenMillis = Long.MIN_VALUE;
    private long seenAtNanos;
    private volatile long aheadMillis;

    /** Advances this clock to {@code logMillis}, the largest timestamp in the log, if that timestamp is ahead. */
    void observe(long logMillis, long wall, long nowNanos) {
        if (logMillis > millis(wall, nowNanos)) {
            seenMillis = logMillis;
            seenAtNanos = nowNanos;
        }
    }

    /** Returns the time in milliseconds since the epoch, given the wall-clock time {@code wall}. */
    long millis(long wall, long nowNanos) {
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
    long aheadMillis() {
        return aheadMillis;
    }
}
