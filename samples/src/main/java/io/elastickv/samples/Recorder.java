package io.elastickv.samples;

import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.cli.internal.Figures;
import io.elastickv.cli.internal.TextTable;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Samples a cluster once per second while a load runs, and collects the samples in a report. Only {@link #mark} is
 * thread-safe.
 */
final class Recorder {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final ClusterView cluster;
    private final HotspotReport report;
    private final TextTable table;
    private final Instant begin = Instant.now();
    private final Map<Long, OperationInfo> operations = new TreeMap<>();
    private double hottest = Double.NaN;
    private Instant previousEnd = Instant.EPOCH;

    /**
     * Creates a recorder.
     *
     * @param headings the column headings of the report's table
     */
    Recorder(ClusterView cluster, String title, String... headings) {
        this.cluster = cluster;
        this.report = new HotspotReport(title, headings);
        this.table = new TextTable(
                Stream.of(headings).map(text -> text.toUpperCase(Locale.ROOT)).toArray(String[]::new));
    }

    /**
     * Waits until the current one-second interval ends, and records a sample. The sample covers the operations that the
     * load generator {@code storm} counts during the wait.
     */
    void second(Storm storm) throws InterruptedException {
        Storm.Counts before = storm.counts();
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
        try {
            report.slots(now, cluster.slotLoads(TIMEOUT), cluster.status().shards());
            ClusterLoads loads = cluster.loads(TIMEOUT);
            hottest = 0;
            for (NodeLoadInfo node : loads.nodes()) {
                report.node(now, node.node(), node.load());
                hottest = Math.max(hottest, node.load());
            }
        } catch (ElastickvException e) {
            hottest = Double.NaN; // The catalog currently has no leader, so this sample has no load data.
        }
        for (OperationInfo operation : cluster.operations()) {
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

    /** Adds a row to the table: the labels, the throughput, the latencies, the cluster's state and the failures. */
    void row(List<String> labels, Storm.Span span, String state) {
        List<String> cells = new ArrayList<>(labels);
        cells.add(Figures.count(span.opsPerSecond()));
        for (double millis : List.of(span.p50Millis(), span.p99Millis(), span.maxMillis())) {
            cells.add(String.format(Locale.ROOT, "%.1f", millis));
        }
        cells.add(state);
        cells.add(Long.toString(span.failed()));
        table.row(cells.toArray());
        report.line(cells.toArray(String[]::new));
    }

    /** Prints the table and a summary, which must end with a line break, and writes the HTML report to a file. */
    void finish(PrintStream out, String summary, Path file) throws IOException {
        out.printf("%n%s%n%s", table, summary);
        Files.writeString(file, report().html());
        out.printf("%nreport: %s%n", file.toAbsolutePath());
    }
}
