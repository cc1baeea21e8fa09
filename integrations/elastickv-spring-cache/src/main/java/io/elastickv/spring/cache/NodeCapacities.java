package io.elastickv.spring.cache;

import io.elastickv.api.MemoryInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Estimates how much of each node's capacity for data is in use. Not thread-safe. */
final class NodeCapacities {
    /** An off-heap node accepts this share of its limit as data, even if the application uses all other memory. */
    private static final double LEAST_OFF_HEAP_SHARE = 0.05;

    /** The data that a node stores, and the amount of data at which the node would be full. */
    record Usage(long storedBytes, long capacityBytes) {
        double fill() {
            return (double) storedBytes / capacityBytes;
        }
    }

    private record Peak(long storedBytes, long usedBytes) {}

    private Map<String, Peak> peaks = new HashMap<>();

    /** Returns the usage of the nodes that have a known limit. */
    List<Usage> estimate(List<MemoryInfo> nodes) {
        Map<String, Peak> previous = peaks;
        peaks = new HashMap<>();
        List<Usage> usages = new ArrayList<>();
        for (MemoryInfo node : nodes) {
            long stored = Math.max(1, node.offHeap() ? node.storedBytes() : node.usedBytes());
            // A process reuses the space of deleted off-heap entries, but rarely shrinks. The space therefore stays
            // available unless the process has become clearly smaller, for example by a restart.
            Peak peak = previous.get(node.node());
            if (peak == null || stored > peak.storedBytes || node.usedBytes() < 0.9 * peak.usedBytes) {
                peak = new Peak(stored, node.usedBytes());
            }
            peaks.put(node.node(), peak);
            if (node.full()) {
                usages.add(new Usage(stored, stored));
            } else if (node.limitBytes().isPresent()) {
                long limit = node.limitBytes().getAsLong();
                long capacity = node.offHeap()
                        ? Math.max(peak.storedBytes + limit - node.usedBytes(), (long) (LEAST_OFF_HEAP_SHARE * limit))
                        : limit;
                usages.add(new Usage(stored, Math.max(1, capacity)));
            }
        }
        return usages;
    }
}
