package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Measures the used fraction of a node's capacity, averaged over some seconds. The scarcest resource counts: all its
 * processors, whoever uses them; its busiest event loop, as a shard has only one; its disk; its network. A loop that
 * has work but no processor is busy, too. Not thread-safe.
 */
public final class Utilization implements DoubleSupplier {

    /** As long as the loads are averaged that the placement compares with it. */
    private static final double AVERAGED_NANOS = 3e9;

    private final Supplier<long[]> waitedNanos;
    private final DoubleSupplier allProcessors;
    private final LongSupplier nanoClock;

    private long[] before;
    private long beforeNanos;
    private double mean = Double.NaN;

    /**
     * @param waitedNanos for how long each resource has had nothing to do so far
     * @param allProcessors which part of all processors is in use, negative if unknown
     * @param nanoClock the monotonic time
     */
    Utilization(Supplier<long[]> waitedNanos, DoubleSupplier allProcessors, LongSupplier nanoClock) {
        this.waitedNanos = waitedNanos;
        this.allProcessors = allProcessors;
        this.nanoClock = nanoClock;
        this.before = waitedNanos.get();
        this.beforeNanos = nanoClock.getAsLong();
    }

    /** That of a node with these parts. */
    public static Utilization of(NodeLoops loops, NodeLog log, ClusterChannel channel) {
        Supplier<long[]> waited = () -> {
            long now = System.nanoTime();
            return LongStream.concat(
                            LongStream.of(loops.waitedNanos()),
                            LongStream.of(now - log.saturatedNanos(), now - channel.saturatedNanos()))
                    .toArray();
        };
        return new Utilization(waited, Processors::inUse, System::nanoTime);
    }

    /** From 0 to 1; NaN before anything is known. To be asked about once a second. */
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
