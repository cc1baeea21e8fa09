package io.elastickv.embedded.internal.placement.load;

import java.util.Collection;

/**
 * Removes measurement noise from the time that shards spend applying writes.
 *
 * <p>The measured time per write differs among shards even if their writes are alike. The time depends on the batch
 * size, on the processor caches, and on whether the JVM has compiled the code yet. These differences change when a
 * shard moves, so a planner that trusted them would keep moving shards. A shard is therefore charged the cluster's mean
 * time per write, unless its own time differs from that mean by more than {@link #NOISE_FACTOR}.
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
