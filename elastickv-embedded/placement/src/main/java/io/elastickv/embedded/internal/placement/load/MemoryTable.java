package io.elastickv.embedded.internal.placement.load;

import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryView;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** The latest memory report of each node, kept on the node that leads the catalog. Thread-safe. */
public final class MemoryTable {

    /**
     * The typical number of bytes that a shard's key index needs per entry. Used to estimate the memory of a shard
     * whose replicas do not report their memory use.
     */
    private static final long ASSUMED_INDEX_BYTES = 100;

    private record Received(MemoryReport report, long atMillis) {}

    private final Map<String, Received> byNode = new HashMap<>();

    /** Records a node's report. */
    public synchronized void put(String node, MemoryReport report, long nowMillis) {
        byNode.put(node, new Received(report, nowMillis));
    }

    /**
     * Returns the planner's view of the recent reports.
     *
     * @param loads the statistics from the load reports, which serve as a fallback. Nodes of an earlier release send no
     *     memory reports. If all replicas of a shard are on such nodes, the shard's size is estimated from these
     *     statistics.
     */
    public synchronized MemoryView view(Collection<ShardLoadStats> loads, long nowMillis) {
        byNode.values().removeIf(received -> nowMillis - received.atMillis > LoadTable.SILENT_MILLIS);
        Map<String, MemoryView.Node> nodes = new HashMap<>();
        Map<Integer, DataSize> footprints = new HashMap<>();
        byNode.forEach((node, received) -> {
            MemoryReport report = received.report;
            Set<Integer> counted = new HashSet<>(report.reserved());
            counted.addAll(report.replicas().keySet());
            nodes.put(node, new MemoryView.Node(report.room(), counted));
            report.replicas().forEach((shard, footprint) -> footprints.merge(shard, footprint, DataSize::max));
        });
        for (ShardLoadStats shard : loads) {
            footprints.putIfAbsent(
                    shard.shard(),
                    new DataSize(shard.entries(), shard.sizeBytes(), ASSUMED_INDEX_BYTES * shard.entries()));
        }
        return new MemoryView(nodes, footprints);
    }
}
