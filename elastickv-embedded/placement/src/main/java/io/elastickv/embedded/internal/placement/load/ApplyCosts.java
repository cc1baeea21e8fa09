package io.elastickv.embedded.internal.placement.load;

import java.util.Collection;

/**
 * Removes measurement noise from the time that shards spend applying writes.
 *
 * <p>Shards with identical writes still measure different times per write, because of batch sizes, processor caches and
 * JIT compilation. This noise changes whenever a shard moves to another node. A planner that balanced the raw times
 * would therefore keep moving shards.
 *
 * <p>If a shard's time per write is within {@link #NOISE_FACTOR} of the cluster's mean, this class uses the mean
 * instead. A time outside that range is moved toward the mean by that factor. For example, with a factor of 1.3 and a
 * mean of 10 microseconds, 12 becomes 10, and 26 becomes 20.
 */
final class ApplyCosts {

    /** The factor by which a shard's time per write may differ from the mean because of noise alone. */
    private static final double NOISE_FACTOR = 1.3;

    private final double meanNanosPerWrite;

    ApplyCosts(Collection<ShardLoadStats> shards) {
        double nanos = 0;
        double writes = 0;
        for (ShardLoadStats shard : shards) {
            nanos += shard.applyNanosPerSecond();
            writes += shard.writesPerSecond();
        }
        this.meanNanosPerWrite = writes > 0 ? nanos / writes : 0;
    }

    /** Returns the shard's time for applying writes, moved toward the mean by at most the noise factor. */
    double nanosPerSecond(ShardLoadStats shard) {
        double measured = shard.applyNanosPerSecond();
        double typical = meanNanosPerWrite * shard.writesPerSecond();
        return Math.max(measured / NOISE_FACTOR, Math.min(measured * NOISE_FACTOR, typical));
    }
}
