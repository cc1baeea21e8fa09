package io.elastickv.embedded.internal.node.base;

import java.util.function.LongSupplier;

/**
 * This node's time of day, in milliseconds since 1970, but for a jump ahead: that is believed only once it has lasted,
 * as keys that die because of it stay dead. Until then the time goes on as before. A jump back is believed at once, as
 * it ends no lives. Thread-safe.
 */
public final class PatientClock implements LongSupplier {

    /** Clocks that are set by so little are believed at once. */
    private static final long JUMP_MILLIS = 60_000;

    private static final long PATIENCE_MILLIS = 10_000;

    /** What a clock may drift before it is noted anew by how much it is ahead. */
    private static final long DRIFT_MILLIS = 1_000;

    private final LongSupplier wallMillis;
    private final LongSupplier steady;
    private volatile long believedAhead;
    /** Since when the clock says something that is not believed, by the steady one; negative if it does not. */
    private volatile long doubtedSince = -1;

    /**
     * Believes what the clock says now.
     *
     * @param wallMillis the time of day as the machine has it
     * @param steady counts milliseconds from some positive number on, whatever becomes of the time of day
     */
    public PatientClock(LongSupplier wallMillis, LongSupplier steady) {
        this.wallMillis = wallMillis;
        this.steady = steady;
        this.believedAhead = wallMillis.getAsLong() - steady.getAsLong();
    }

    @Override
    public long getAsLong() {
        long wall = wallMillis.getAsLong();
        long now = steady.getAsLong();
        boolean isAsBefore = doubtedSince < 0 && Math.abs(wall - now - believedAhead) <= DRIFT_MILLIS;
        return isAsBefore ? wall : judge(wall, now);
    }

    private synchronized long judge(long wall, long now) {
        long ahead = wall - now;
        if (ahead - believedAhead > JUMP_MILLIS) {
            if (doubtedSince < 0) {
                doubtedSince = now;
            }
            if (now - doubtedSince < PATIENCE_MILLIS) {
                return now + believedAhead;
            }
        }
        believedAhead = ahead;
        doubtedSince = -1;
        return wall;
    }
}
