package io.elastickv.spring.cache;

import io.elastickv.api.MemoryInfo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Estimates how much of each node's capacity for data is in use. Not thread-safe. */
final class NodeCapacities {
    /**
     * The minimum capacity of a node with off-heap storage, as a fraction of the node's memory limit. The node accepts
     * this much data even if the application has used up all other memory.
     */
    private static final double LEAST_OFF_HEAP_SHARE = 0.05;

    /**
     * How many times a node's last memory report is reused when the node does not answer. A silent node must not be
     * ignored at once, because a nearly full node may answer late.
     */
    private static final int REMEMBERED_MEASUREMENTS = 3;

    /** The number of bytes that a node stores, and the number of bytes at which the node would be full. */
    record Usage(long storedBytes, long capacityBytes) {
        double fill() {
            return (double) storedBytes / capacityBytes;
        }
    }

    /**
     * The last measurement of a node.
     *
     * @param reusableBytes the space of deleted off-heap entries that the process has not returned to the system
     * @param missed the number of later measurements that the node has not answered
     */
    private record Report(MemoryInfo info, long reusableBytes, int missed) {}

    private Map<String, Report> reports = new HashMap<>();

    /** Returns the usage of the nodes that have a known limit. */
    List<Usage> estimate(List<MemoryInfo> nodes) {
        Map<String, Report> previous = reports;
        reports = new HashMap<>();
        previous.forEach((name, report) -> {
            if (report.missed < REMEMBERED_MEASUREMENTS) {
                reports.put(name, new Report(report.info, report.reusableBytes, report.missed + 1));
            }
        });
        for (MemoryInfo node : nodes) {
            Report last = previous.get(node.node());
            reports.put(node.node(), new Report(node, last == null ? 0 : reusableBytes(last, node), 0));
        }
        return reports.values().stream()
                .flatMap(report -> usageOf(report).stream())
                .toList();
    }

    /**
     * Estimates how much memory deleted entries have left free inside the node's process, where new entries can reuse
     * it. The estimate grows by the bytes deleted since the last report. It shrinks by the bytes that the process has
     * returned to the operating system.
     */
    private static long reusableBytes(Report last, MemoryInfo now) {
        long deleted = last.info.storedBytes() - now.storedBytes();
        long returned = Math.max(0, last.info.usedBytes() - now.usedBytes());
        return now.full() ? 0 : Math.max(0, last.reusableBytes + deleted - returned);
    }

    private static Optional<Usage> usageOf(Report report) {
        MemoryInfo node = report.info;
        long stored = Math.max(1, node.offHeap() ? node.storedBytes() : node.usedBytes());
        if (node.full()) {
            return Optional.of(new Usage(stored, stored));
        }
        if (node.limitBytes().isEmpty()) {
            return Optional.empty();
        }
        long limit = node.limitBytes().getAsLong();
        long free = report.reusableBytes + limit - node.usedBytes();
        long capacity = node.offHeap() ? Math.max(stored + free, (long) (LEAST_OFF_HEAP_SHARE * limit)) : limit;
        return Optional.of(new Usage(stored, Math.max(1, capacity)));
    }
}
