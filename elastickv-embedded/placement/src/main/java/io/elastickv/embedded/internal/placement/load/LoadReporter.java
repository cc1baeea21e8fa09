package io.elastickv.embedded.internal.placement.load;

import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Creates a node's load reports. Call {@link #report} once per second, from one thread at a time. */
public final class LoadReporter {

    /**
     * A local replica and its load meter.
     *
     * @param shard the id of the replica's shard
     * @param term the replica's Raft term
     * @param leads whether the replica is the leader
     * @param caughtUp whether the replica is intact and has applied all but the newest of the log entries that it knows
     *     to be committed
     * @param entries the number of key-value entries in the replica
     * @param sizeBytes the number of bytes that a new replica would have to fetch
     * @param meter the replica's load meter
     */
    public record Metered(
            int shard, long term, boolean leads, boolean caughtUp, long entries, long sizeBytes, LoadMeter meter) {}

    private final String node;
    private final Supplier<List<Metered>> replicas;
    private final LongSupplier freeBytes;
    private final DoubleSupplier utilization;
    private final LongSupplier nanoClock;

    /**
     * Creates a reporter for a node. The suppliers are called for every report.
     *
     * @param node the node's name
     * @param replicas supplies the node's current replicas
     * @param freeBytes supplies the node's free disk space
     * @param utilization supplies the fraction of the node's capacity that is in use, or NaN if unknown
     * @param nanoClock supplies the monotonic time in nanoseconds
     */
    public LoadReporter(
            String node,
            Supplier<List<Metered>> replicas,
            LongSupplier freeBytes,
            DoubleSupplier utilization,
            LongSupplier nanoClock) {
        this.node = node;
        this.replicas = replicas;
        this.freeBytes = freeBytes;
        this.utilization = utilization;
        this.nanoClock = nanoClock;
    }

    /**
     * Closes the current measurement window of every meter and returns a report with the readings.
     *
     * @param nowMillis the current time on the node's wall clock
     */
    public LoadReport report(long nowMillis) {
        long nowNanos = nanoClock.getAsLong();
        return new LoadReport(
                node,
                nowMillis,
                freeBytes.getAsLong(),
                utilization.getAsDouble(),
                replicas.get().stream()
                        .map(replica -> new LoadReport.Replica(
                                replica.shard(),
                                replica.term(),
                                replica.leads(),
                                replica.caughtUp(),
                                replica.entries(),
                                replica.sizeBytes(),
                                replica.meter().roll(nowNanos, replica.leads())))
                        .toList());
    }
}
