package io.elastickv.embedded.internal.common;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;

/**
 * The policies for the delay before a retry. Each policy has a first delay, which doubles with every retry up to a
 * longest delay. A caller that must notice a recovery promptly does not count its retries, and always waits for the
 * first delay.
 *
 * <p>Handlers of {@link OutOfMemoryError} use a compile-time constant instead, because loading a class needs memory.
 */
public enum Backoff {
    /** A write has conflicted with concurrent writes. */
    CONFLICT(0.4, 51.2),

    /** A slot has moved, and its new owner is normally known within milliseconds. */
    MOVED(1, 20),

    /** A request has not reached the leader of its shard. */
    NO_LEADER(1, 100),

    /** A split has created a group. The other replicas appear within milliseconds, and requests are waiting. */
    SPLIT(2, 8),

    /** The receiver is overloaded or has no result yet. */
    BUSY(5, 100),

    /** A caller is waiting for a short condition to end, such as an election. */
    QUICK(20, 160),

    /** A request has failed, and a caller or a transfer is waiting for the result. */
    RESEND(25, 400),

    /** Background work has failed. */
    STANDARD(100, 5_000),

    /** Background work has failed, and the retries of {@link #STANDARD} should come first. */
    PATIENT(200, 5_000),

    /** A request for a lease has failed. */
    LEASE(500, 500),

    /** The retry is expensive, or the cause is likely to last. */
    SLOW(1_000, 60_000),

    /** A replica has failed, and each retry loads its whole state. */
    REOPEN(1_000, 256_000);

    /** The source of jitter outside simulations. */
    public static final LongUnaryOperator RANDOM =
            bound -> ThreadLocalRandom.current().nextLong(bound);

    private final long firstNanos;
    private final long longestNanos;

    Backoff(double firstMillis, double longestMillis) {
        this.firstNanos = Math.round(firstMillis * 1e6);
        this.longestNanos = Math.round(longestMillis * 1e6);
    }

    /** Returns the first delay in nanoseconds. */
    public long firstNanos() {
        return firstNanos;
    }

    /** Returns the first delay in whole milliseconds. */
    public long firstMillis() {
        return TimeUnit.NANOSECONDS.toMillis(firstNanos);
    }

    /** Returns the delay in nanoseconds after the given number of earlier retries, which must not be negative. */
    public long nanos(int retries) {
        boolean overflows = retries >= Long.numberOfLeadingZeros(firstNanos);
        return overflows ? longestNanos : Math.min(longestNanos, firstNanos << retries);
    }

    /**
     * Returns a delay between half of {@link #nanos} and all of it, so that operations that failed together do not
     * retry at the same time.
     *
     * @param random returns a non-negative number below the given bound
     */
    public long jitteredNanos(int retries, LongUnaryOperator random) {
        long half = nanos(retries) / 2;
        return half + random.applyAsLong(half + 1);
    }
}
