package io.elastickv.embedded.internal.placement.plan.model;

import java.util.List;

/**
 * The load of a shard. Each rate is measured once per second and smoothed with an exponentially weighted moving
 * average. Unless stated otherwise, the average covers a few seconds.
 *
 * @param opsPerSecond the rate of reads and writes
 * @param steadyOpsPerSecond the operations per second, averaged over about 30 seconds. The planner starts an expensive
 *     operation only if both this average and the short-term average call for it.
 * @param writesPerSecond the rate of writes, which is included in {@code opsPerSecond}
 * @param bytesPerSecond the rate of bytes read and written
 * @param applyNanosPerSecond the time that one replica spends applying log entries, in nanoseconds per second
 * @param slots the operations per second for each slot whose load is known
 * @param hotKeys the keys that receive a large share of their slot's operations
 * @param coldSinceMillis the time since which the rate has continuously been below
 *     {@link PlanSettings.Merging#coldOpsPerSecond()}, or {@link #NOT_COLD}
 */
public record ShardLoad(
        double opsPerSecond,
        double steadyOpsPerSecond,
        double writesPerSecond,
        double bytesPerSecond,
        double applyNanosPerSecond,
        SlotLoads slots,
        List<HotKey> hotKeys,
        long coldSinceMillis) {

    /** The value of {@link #coldSinceMillis} for a shard that is not cold. */
    public static final long NOT_COLD = Long.MAX_VALUE;

    /** The load of a shard for which there is no report. */
    public static final ShardLoad NONE = new ShardLoad(0, 0, 0, 0, 0, SlotLoads.UNKNOWN, List.of(), NOT_COLD);

    public ShardLoad {
        hotKeys = List.copyOf(hotKeys);
    }

    /**
     * Returns the ratio of the long-term rate to the short-term rate. The ratio is greater than 1 while the load is
     * falling.
     */
    public double steadiness() {
        return opsPerSecond > 0 ? steadyOpsPerSecond / opsPerSecond : 1;
    }

    /** Returns the fraction of the operations that are reads, from 0 to 1. */
    public double readPart() {
        return opsPerSecond > 0 ? Math.max(0, 1 - writesPerSecond / opsPerSecond) : 1;
    }

    /** Returns a copy without any current load. The long-term average is kept. */
    public ShardLoad stopped() {
        return new ShardLoad(0, steadyOpsPerSecond, 0, 0, 0, SlotLoads.UNKNOWN, List.of(), coldSinceMillis);
    }
}
