package io.elastickv.samples;

import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.OperationInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Samples a cluster once per second while a load runs, and collects the samples in a report. Only {@link #mark} is
 * thread-safe.
 */
final class Recorder {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Supplier<ClusterView> cluster;
    private final HotspotReport report;
    private final Instant begin = Instant.now();
    private final Map<Long, OperationInfo> operations = new TreeMap<>();
    private double hottest = Double.NaN;
    private Instant previousEnd = Instant.EPOCH;

    /**
     * Creates a recorder.
     *
     * @param cluster supplies the cluster view for each sample, because the node used for the previous sample may have
     *     stopped
     * @param headings the column headings of the report's table
     */
    Recorder(Supplier<ClusterView> cluster, String title, String... headings) {
        this.cluster = cluster;
        this.report = new HotspotReport(title, headings);
    }

    /**
     * Waits until the current one-second interval ends, and records a sample. The sample covers the operations that the
     * load generator {@code storm} has counted since the snapshot {@code before}.
     */
    void second(Storm storm, Storm.Counts before) throws InterruptedException {
        // Each interval normally starts where the previous interval ended. If this call comes half an interval late or
        // more, too little of the interval is left to measure. In that case, start a new interval now and leave a gap
        // in the chart.
        Instant called = Instant.now();
        Duration elapsed = Duration.between(previousEnd, called);
        boolean continues = !elapsed.isNegative() && elapsed.compareTo(INTERVAL.dividedBy(2)) < 0;
        Instant from = continues ? previousEnd : called;
        TimeUnit.NANOSECONDS.sleep(Duration.between(called, from.plus(INTERVAL)).toNanos());
        Instant now = Instant.now();
        Storm.Span span = before.until(storm.counts());
        previousEnd = now;
        report.traffic(from, now, span.opsPerSecond(), span.p99Millis());
        ClusterView view = cluster.get();
        try {
            report.slots(now, view.slotLoads(TIMEOUT), view.status().shards());
            ClusterLoads loads = view.loads(TIMEOUT);
            hottest = 0;
            for (NodeLoadInfo node : loads.nodes()) {
                report.node(now, node.node(), node.load());
                hottest = Math.max(hottest, node.load());
            }
        } catch (ElastickvException e) {
            hottest = Double.NaN; // The catalog currently has no leader, so this sample has no load data.
        }
        for (OperationInfo operation : view.operations()) {
            if (!operation.started().isBefore(begin)) {
                operations.put(operation.id(), operation);
            }
        }
    }

    /** Adds an annotation to the report at the current time. May be called from any thread. */
    void mark(String text) {
        report.mark(Instant.now(), text);
    }

    /** Returns the load of the busiest node as a multiple of the mean, or NaN if the loads are unknown. */
    double hottest() {
        return hottest;
    }

    /** Returns the placement operations since recording began, ordered by ID. */
    List<OperationInfo> operations() {
        return List.copyOf(operations.values());
    }

    /** Returns the report with everything recorded so far. */
    HotspotReport report() {
        report.operations(operations());
        return report;
    }
}
