package io.elastickv.samples;

import io.elastickv.api.ClusterStatus;
import io.elastickv.api.OperationInfo;
import io.elastickv.status.internal.Assets;
import io.elastickv.status.internal.Json;
import io.elastickv.status.internal.OperationJson;
import io.elastickv.status.internal.TrafficHistory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A self-contained HTML report on a cluster under load. The report shows a heat map of the slots over time, a timeline
 * of the placement operations, the load of each node, and the throughput and latency. The charts are drawn by the same
 * script as the charts of the status page. Only {@link #mark} is thread-safe.
 */
final class HotspotReport {

    private static final String TEMPLATE = "hotspot-report.html";

    private record Mark(Instant time, String text) {}

    private record Traffic(Instant from, Instant to, double opsPerSecond, double p99Millis) {}

    private final String title;
    private final TrafficHistory heat = new TrafficHistory(Duration.ofDays(1));
    private final Map<String, Map<Instant, Double>> nodes = new TreeMap<>();
    private final List<Traffic> traffic = new ArrayList<>();
    private final List<Mark> marks = new CopyOnWriteArrayList<>();
    private List<OperationInfo> operations = List.of();
    private final List<List<String>> lines = new ArrayList<>();
    private final List<String> headings;

    /**
     * Creates an empty report.
     *
     * @param headings the column headings of the summary table
     */
    HotspotReport(String title, String... headings) {
        this.title = title;
        this.headings = List.of(headings);
    }

    /** Adds a row to the summary table. */
    void line(String... cells) {
        if (cells.length != headings.size()) {
            throw new IllegalArgumentException(cells.length + " cells for " + headings.size() + " columns");
        }
        lines.add(List.of(cells));
    }

    /** Records a node's load at the given time, as a multiple of the mean load of all nodes. */
    void node(Instant time, String node, double load) {
        nodes.computeIfAbsent(node, unseen -> new TreeMap<>()).put(time, load);
    }

    /** Records the load of each slot and the shard boundaries at the given time. */
    void slots(Instant time, double[] slotLoads, List<? extends ClusterStatus.Shard> shards) {
        heat.add(time.toEpochMilli(), slotLoads, shards);
    }

    /**
     * Records the throughput and latency of an interval. If the interval does not start at the end of the previous
     * interval, the charts show a gap.
     */
    void traffic(Instant from, Instant to, double opsPerSecond, double p99Millis) {
        if (!traffic.isEmpty() && from.isAfter(traffic.get(traffic.size() - 1).to())) {
            heat.interrupt();
        }
        traffic.add(new Traffic(from, to, opsPerSecond, p99Millis));
    }

    /** Adds an annotation that describes a step of the demo. May be called from any thread. */
    void mark(Instant time, String text) {
        marks.add(new Mark(time, text));
    }

    /** Replaces the placement operations that the report shows. */
    void operations(List<OperationInfo> all) {
        operations = List.copyOf(all);
    }

    /** Returns the report as an HTML page. */
    String html() {
        return Assets.read(HotspotReport.class, TEMPLATE)
                .replace("/*STYLE*/", Assets.style())
                .replace("/*CHARTS*/", Assets.charts())
                .replace("/*DATA*/null", json());
    }

    /** Returns an SVG heat map of the node loads that have been recorded so far. */
    String heatMap(String heading) {
        Map<Instant, String> notes = new TreeMap<>();
        marks.forEach(mark -> notes.put(mark.time(), mark.text()));
        Plot plot = new Plot(heading);
        plot.heatMap(nodes, notes, operations);
        return plot.toSvg();
    }

    private String json() {
        Json json = new Json().object();
        json.name("title").text(title);
        json.name("headings").array();
        headings.forEach(json::text);
        json.end().name("lines").array();
        for (List<String> line : lines) {
            json.array();
            line.forEach(json::text);
            json.end();
        }
        heat.write(json.end().name("heat"), Long.MIN_VALUE);
        json.name("nodes").array();
        nodes.forEach((node, loads) -> {
            json.object().name("name").text(node).name("loads").array();
            loads.forEach((time, load) ->
                    json.array().number(time.toEpochMilli()).decimal(load).end());
            json.end().end();
        });
        json.end().name("traffic").array();
        for (Traffic interval : traffic) {
            json.object();
            json.name("from").number(interval.from().toEpochMilli());
            json.name("to").number(interval.to().toEpochMilli());
            json.name("ops").number(Math.round(interval.opsPerSecond()));
            json.name("p99").decimal(interval.p99Millis());
            json.end();
        }
        json.end().name("marks").array();
        for (Mark mark : marks) {
            json.array().number(mark.time().toEpochMilli()).text(mark.text()).end();
        }
        json.end().name("operations").array();
        operations.forEach(operation -> OperationJson.write(json, operation));
        return json.end().end().toString();
    }
}
