package io.elastickv.samples;

import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.cli.internal.HeatHistory;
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
    private static final int COLUMNS = 128;

    private final Supplier<ClusterView> cluster;
    private final HeatHistory heat = new HeatHistory(COLUMNS);
    private final HotspotReport report;
    private final Instant begin = Instant.now();
    private final Map<Long, OperationInfo> operations = new TreeMap<>();
    private double hottest = Double.NaN;
    private long nextNanos = System.nanoTime();

    /**
     * Creates a recorder.
     *
     * @param cluster supplies the cluster view for each sample, because the node used for the previous sample may have
     *     stopped
     * @param headings the column headings of the report's table
     */
    Recorder(Supplier<ClusterView> cluster, String title, String... headings) {
        this.cluster = cluster;
        this.report = new HotspotReport(title, heat, headings);
    }

    /**
     * Waits until the current one-second interval ends and records a sample. {@code before} holds the counters of the
     * load generator {@code storm} as they were at the start of the interval.
     */
    void second(Storm storm, Storm.Counts before) throws InterruptedException {
        nextNanos = Math.max(nextNanos + 1_000_000_000L, System.nanoTime() + 1_000_000L);
        long wait = nextNanos - System.nanoTime();
        TimeUnit.NANOSECONDS.sleep(Math.max(1, wait));
        Instant now = Instant.now();
        Storm.Span span = before.until(storm.counts());
        report.traffic(now, span.opsPerSecond(), span.p99Millis());
        ClusterView view = cluster.get();
        try {
            heat.add(now, view.slotLoads(TIMEOUT));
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
