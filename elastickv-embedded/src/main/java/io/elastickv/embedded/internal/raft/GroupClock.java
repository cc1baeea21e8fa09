package io.elastickv.embedded.internal.raft;

/**
 * The wall clock as a leader uses it: never behind the time that the log has seen, and running on from there. Without
 * it, a leader whose clock is behind its predecessor's would stamp the same time on everything until its clock has
 * caught up, and nothing would expire meanwhile. (A hybrid clock after Kulkarni et al., "Logical Physical Clocks",
 * 2014, with the monotonic clock in place of the logical part.) It runs on a little slower, as clocks are set right
 * that must not jump back, or a clock that was ahead once would be believed for ever. Owned by a loop;
 * {@link #aheadMillis()} is thread-safe.
 */
final class GroupClock {

    /** One part in so many is left out while the log is ahead: lives that are hours long last minutes longer. */
    private static final long SLOWER = 16;

    private long seenMillis = Long.MIN_VALUE;
    private long seenAtNanos;
    private volatile long aheadMillis;

    /** The log has seen this time. */
    void observe(long logMillis, long wall, long nowNanos) {
        if (logMillis > millis(wall, nowNanos)) {
            seenMillis = logMillis;
            seenAtNanos = nowNanos;
        }
    }

    /** The time in milliseconds since 1970, if the wall clock says {@code wall}. */
    long millis(long wall, long nowNanos) {
        if (seenMillis == Long.MIN_VALUE) {
            return wall;
        }
        long passed = (nowNanos - seenAtNanos) / 1_000_000;
        long running = seenMillis + passed - passed / SLOWER;
        if (running <= wall) {
            seenMillis = Long.MIN_VALUE; // the wall clock has caught up
            aheadMillis = 0;
            return wall;
        }
        aheadMillis = running - wall;
        return running;
    }

    /** By how much the log's time is ahead of the wall clock here; any thread. */
    long aheadMillis() {
        return aheadMillis;
    }
}
