package io.elastickv.embedded.internal.raft.core.model;

/**
 * The durations of leader leases; see {@code LeaderLease}. A follower supports a lease by promising not to vote for
 * another member while the lease lasts. Leader leases assume that the rates of the members' monotonic clocks differ by
 * at most 10 %.
 *
 * @param askedNanos the lease duration that this member requests as leader. A value of 0 disables leader leases, and
 *     the member then does not grant leases to other leaders either.
 * @param longestNanos the longest lease that this member grants as a follower. After a restart, the member does not
 *     vote for this long, so that any lease that it granted earlier can expire. The value must therefore be at least as
 *     long as every lease granted before the restart.
 */
public record LeaseTimes(long askedNanos, long longestNanos) {

    /** Disables leader leases. Every read is confirmed by a majority, and safety does not depend on clocks. */
    public static final LeaseTimes NONE = new LeaseTimes(0, 0);

    /** Validates the durations. */
    public LeaseTimes {
        if (askedNanos < 0 || askedNanos > longestNanos) {
            throw new IllegalArgumentException(
                    "askedNanos " + askedNanos + " is not between 0 and longestNanos " + longestNanos);
        }
    }

    public boolean areUsed() {
        return askedNanos > 0;
    }
}
