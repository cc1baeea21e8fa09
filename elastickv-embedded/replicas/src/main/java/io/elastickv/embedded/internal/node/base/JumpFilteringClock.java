package io.elastickv.embedded.internal.node.base;

import java.util.function.LongSupplier;

/**
 * This node's wall clock in milliseconds since 1970, protected against brief forward jumps. Thread-safe.
 *
 * <p>A forward jump of the clock makes keys expire, and expired keys cannot be restored. This clock therefore accepts a
 * large forward jump only after the jump has lasted for ten seconds. Until then, the time continues as if the jump had
 * not happened. A backward jump expires no keys and is accepted immediately.
 */
public final class JumpFilteringClock implements LongSupplier {

    /** A forward jump of at most this size is accepted immediately. */
    private static final long JUMP_MILLIS = 60_000;

    private static final long CONFIRM_MILLIS = 10_000;

    /**
     * How far the wall clock may drift from the monotonic clock before this class reacts. A smaller drift is ignored,
     * and does not update {@code acceptedOffset}.
     */
    private static final long DRIFT_MILLIS = 1_000;

    private final LongSupplier wallMillis;
    private final LongSupplier steady;
    private volatile long acceptedOffset;
    /** The monotonic time at which a jump that is not yet accepted was first seen, or negative if there is none. */
    private volatile long jumpSeenAt = -1;

    /**
     * Creates a clock that accepts the current wall clock time.
     *
     * @param wallMillis the machine's wall clock
     * @param steady a monotonic clock in milliseconds, whose values are positive
     */
    public JumpFilteringClock(LongSupplier wallMillis, LongSupplier steady) {
        this.wallMillis = wallMillis;
        this.steady = steady;
        this.acceptedOffset = wallMillis.getAsLong() - steady.getAsLong();
    }

    @Override
    public long getAsLong() {
        long wall = wallMillis.getAsLong();
        long now = steady.getAsLong();
        boolean isAsBefore = jumpSeenAt < 0 && Math.abs(wall - now - acceptedOffset) <= DRIFT_MILLIS;
        return isAsBefore ? wall : checkJump(wall, now);
    }

    private synchronized long checkJump(long wall, long now) {
        long ahead = wall - now;
        if (ahead - acceptedOffset > JUMP_MILLIS) {
            if (jumpSeenAt < 0) {
                jumpSeenAt = now;
            }
            if (now - jumpSeenAt < CONFIRM_MILLIS) {
                return now + acceptedOffset;
            }
        }
        acceptedOffset = ahead;
        jumpSeenAt = -1;
        return wall;
    }
}
