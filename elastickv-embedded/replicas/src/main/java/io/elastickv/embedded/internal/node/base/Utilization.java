package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.transport.NodeChannel;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Measures the used fraction of a node's capacity, averaged over a few seconds. Not thread-safe. The result is the
 * utilization of the busiest of these resources:
 *
 * <ul>
 *   <li>All processors together, including their use by other processes.
 *   <li>The busiest event loop. The loops are not averaged, because a shard runs on only one loop and cannot use the
 *       idle time of the others. A loop that has work but is waiting for a processor counts as busy.
 *   <li>The disk.
 *   <li>The network.
 * </ul>
 */
public final class Utilization implements DoubleSupplier {

    /**
     * The period over which the node's utilization is averaged. The loads of the shards are averaged over the same
     * period, so that the two figures can be compared when shards are placed.
     */
    private static final double AVERAGED_NANOS = 3e9;

    private final Supplier<long[]> waitedNanos;
    private final DoubleSupplier allProcessors;
    private final LongSupplier nanoClock;

    private long[] before;
    private long beforeNanos;
    private double mean = Double.NaN;

    /**
     * Creates a meter for the given resources.
     *
     * @param waitedNanos returns the total idle time of each resource so far, in nanoseconds
     * @param allProcessors returns the used fraction of all processors, or a negative number if it is unknown
     * @param nanoClock the monotonic clock
     */
    Utilization(Supplier<long[]> waitedNanos, DoubleSupplier allProcessors, LongSupplier nanoClock) {
        this.waitedNanos = waitedNanos;
        this.allProcessors = allProcessors;
        this.nanoClock = nanoClock;
        this.before = waitedNanos.get();
        this.beforeNanos = nanoClock.getAsLong();
    }

    /** Creates a meter for a node with the given event loops, log and channel. */
    public static Utilization of(NodeEnvironment environment, NodeLoops loops, NodeLog log, NodeChannel channel) {
        Supplier<long[]> waited = () -> {
            long now = environment.nanoTime();
            return LongStream.concat(
                            LongStream.of(loops.waitedNanos()),
                            LongStream.of(now - log.saturatedNanos(), now - channel.saturatedNanos()))
                    .toArray();
        };
        return new Utilization(waited, environment::processorUse, environment::nanoTime);
    }

    /**
     * Returns the utilization from 0 to 1, or NaN before the first measurement. Should be called about once a second.
     */
    @Override
    public double getAsDouble() {
        long nowNanos = nanoClock.getAsLong();
        double elapsed = nowNanos - beforeNanos;
        if (elapsed <= 0) {
            return mean;
        }
        long[] now = waitedNanos.get();
        double use = Math.max(0, allProcessors.getAsDouble());
        for (int i = 0; i < now.length; i++) {
            use = Math.max(use, 1 - (now[i] - before[i]) / elapsed);
        }
        before = now;
        beforeNanos = nowNanos;
        double seen = Math.min(1, use);
        double weight = 1 - Math.exp(-elapsed / AVERAGED_NANOS);
        mean = Double.isNaN(mean) ? seen : mean + weight * (seen - mean);
        return mean;
    }
}
