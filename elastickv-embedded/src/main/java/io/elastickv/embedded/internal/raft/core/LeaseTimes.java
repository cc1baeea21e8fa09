package io.elastickv.embedded.internal.raft.core;

/**
 * For how long members of a group promise to elect nobody else, so that their leader answers reads without asking them
 * each time; see {@link LeaderLease}. It needs monotonic clocks that run equally fast, but for a tenth.
 *
 * @param askedNanos for how long this member asks as leader; 0 for no leases: then it promises nothing either
 * @param longestNanos the longest that it promises, and that any earlier incarnation of it has promised: for so long it
 *     elects nobody after a start, since it may have forgotten a promise
 */
public record LeaseTimes(long askedNanos, long longestNanos) {

    /** No leases: a leader asks for every read, and nobody has to trust a clock. */
    public static final LeaseTimes NONE = new LeaseTimes(0, 0);

    /** Rejects contradictions, naming field and value. */
    public LeaseTimes {
        if (askedNanos < 0 || askedNanos > longestNanos) {
            throw new IllegalArgumentException(
                    "askedNanos " + askedNanos + " is not between 0 and longestNanos " + longestNanos);
        }
    }

    boolean areUsed() {
        return askedNanos > 0;
    }
}
