package io.elastickv.embedded.internal.routing;

import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongUnaryOperator;

/**
 * Computes the delay in nanoseconds before an operation is retried. The first delays are short, because after a shard
 * split or a leadership transfer the new leader is available within milliseconds. An instance is thread-safe if its
 * source of random numbers is thread-safe.
 */
final class Backoff {

    /** A backoff with random jitter, so that operations that failed together do not all retry at the same time. */
    static final Backoff RANDOM =
            new Backoff(bound -> ThreadLocalRandom.current().nextLong(bound));

    private static final long FIRST_NANOS = 1_000_000L;
    private static final long FIRST_OVERLOADED_NANOS = 5_000_000L;
    private static final long MAX_NANOS = 100_000_000L;
    private static final long MAX_AFTER_MISS_NANOS = 20_000_000L;

    /** The replication factor of most shards. */
    private static final int TYPICAL_REPLICAS = 3;

    private final LongUnaryOperator random;

    /** Creates a backoff whose jitter comes from {@code random}, which returns a number below the given bound. */
    Backoff(LongUnaryOperator random) {
        this.random = random;
    }

    /**
     * Returns the delay before the next attempt, after {@code attempts} failed attempts at a shard.
     *
     * <p>Normally the delay doubles only after every replica of the shard has been tried once, because the last replica
     * may be the only one that knows the leader. If the leader is overloaded, the delay doubles with every attempt.
     */
    long afterAttempt(int attempts, boolean overloaded) {
        return withJitter(
                overloaded
                        ? Math.min(MAX_NANOS, FIRST_OVERLOADED_NANOS << Math.min(attempts, 10))
                        : Math.min(MAX_NANOS, FIRST_NANOS << Math.min(attempts / TYPICAL_REPLICAS, 10)));
    }

    /** Returns the delay after the given number of responses saying that the shard does not own the slot. */
    long afterMiss(int misses) {
        return withJitter(Math.min(MAX_AFTER_MISS_NANOS, FIRST_NANOS << Math.min(misses, 10)));
    }

    private long withJitter(long nanos) {
        return nanos / 2 + random.applyAsLong(nanos / 2 + 1);
    }
}
