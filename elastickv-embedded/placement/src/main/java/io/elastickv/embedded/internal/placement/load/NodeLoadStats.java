package io.elastickv.embedded.internal.placement.load;

import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import java.util.Map;

/**
 * The load of a node, derived from its latest report.
 *
 * @param node the node's name
 * @param readsPerSecond the rate of reads that the node's replicas serve
 * @param writesPerSecond the rate of writes to the shards that the node leads
 * @param bytesPerSecond the rate of bytes read from the node's replicas and written to the shards that the node leads
 * @param cost the total cost of the load, including applying log entries, in CPU nanoseconds per second
 * @param leaders the number of shards that the node leads
 * @param replicas the number of replicas on the node
 * @param storedBytes the approximate total size of the node's replicas
 * @param freeBytes the node's free disk space, or {@link Long#MAX_VALUE} if unknown
 */
public record NodeLoadStats(
        String node,
        double readsPerSecond,
        double writesPerSecond,
        double bytesPerSecond,
        double cost,
        int leaders,
        int replicas,
        long storedBytes,
        long freeBytes) {

    /**
     * Computes a node's load statistics from the node's report.
     *
     * <p>A replica that is catching up applies writes much faster than clients send them. This temporary work should
     * not count as load, so each replica's write load is scaled to the clients' write rate. For example, if a replica
     * applies writes ten times as fast as clients send them, a tenth of its write load counts.
     *
     * @param shards the per-shard statistics, computed from the reports of all nodes
     */
    static NodeLoadStats of(LoadReport report, Map<Integer, ShardLoadStats> shards, PlanSettings.Costs costs) {
        double reads = 0;
        double writes = 0;
        double bytes = 0;
        double applying = 0;
        int leaders = 0;
        long stored = 0;
        for (LoadReport.Replica replica : report.replicas()) {
            MeterReading reading = replica.reading();
            ShardLoadStats shard = shards.get(replica.shard());
            double part = shard == null || reading.writesPerSecond() == 0
                    ? 1
                    : shard.writesPerSecond() / reading.writesPerSecond();
            reads += reading.readsPerSecond();
            bytes += reading.readBytesPerSecond();
            applying += part * reading.applyNanosPerSecond();
            stored += replica.sizeBytes();
            if (replica.leads()) {
                leaders++;
                writes += part * reading.writesPerSecond();
                bytes += part * reading.writeBytesPerSecond();
            }
        }
        double cost =
                (reads + writes) * costs.nanosPerOp() + bytes * costs.nanosPerByte() + applying * costs.applyFactor();
        return new NodeLoadStats(
                report.node(),
                reads,
                writes,
                bytes,
                cost,
                leaders,
                report.replicas().size(),
                stored,
                report.freeBytes());
    }
}
