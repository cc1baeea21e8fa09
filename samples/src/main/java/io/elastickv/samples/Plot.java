package io.elastickv.samples;

import io.elastickv.api.OperationInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.StringJoiner;
import java.util.TreeSet;

/**
 * Draws the charts of the demos and benchmarks as an SVG image, one below the other. The image has an opaque
 * background, so it is readable on light and dark pages.
 *
 * <p>Below a chart over time, rows mark the ends of the completed splits, leader transfers and replica moves. Notes are
 * drawn as labeled vertical lines. Operations and notes outside the chart's time span are left out, and so are notes in
 * its first second.
 */
public final class Plot {

    private static final int WIDTH = 860;
    private static final int LEFT = 130;
    private static final int PLOT_WIDTH = 700;
    private static final int TOP = 66;
    private static final int NODE_HEIGHT = 30;
    private static final int LANE_HEIGHT = 20;
    private static final int SWATCH_WIDTH = 56;
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(3);
    private static final int CURVE_HEIGHT = 190;
    private static final int LONGEST_BAR = 220;
    private static final String ACCENT = "#1f6feb";
    private static final String INK = "#1f2328";

    /**
     * The colors of the load ranges. Color {@code i} covers the loads from {@code LOWER_BOUNDS[i]} up to the next
     * bound. The bounds are multiples of the mean load.
     */
    private static final List<String> COLORS =
            List.of("#f3f7fb", "#d3e5f2", "#a6cbe3", "#fdc171", "#f08040", "#cb2f27", "#7f0d1c");

    private static final double[] LOWER_BOUNDS = {0, 0.3, 0.7, 1.3, 1.6, 2, 3};

    /** A row that marks the operations of one kind. The shape is an SVG path relative to the center of the mark. */
    private record Lane(OperationInfo.Kind kind, String label, String shape) {}

    private static final List<Lane> LANES = List.of(
            new Lane(OperationInfo.Kind.SPLIT_SHARD, "shard split", "m0,-6 l6,11 h-12 z"),
            new Lane(OperationInfo.Kind.TRANSFER_LEADER, "leader transfer", "m0,-6 l6,6 l-6,6 l-6,-6 z"),
            new Lane(OperationInfo.Kind.MOVE_REPLICA, "replica move", "m-5,-5 h10 v10 h-10 z"));

    private final StringBuilder svg = new StringBuilder();
    private final String title;

    /** The height of the charts so far, which is where the next chart begins. */
    private int height;

    // The time span of the chart that is being drawn.
    private Instant start = Instant.EPOCH;
    private Instant end = Instant.EPOCH;

    public Plot(String title) {
        this.title = title;
    }

    /**
     * Adds a heat map of the load on each node.
     *
     * @param loads the load samples of each node, ordered by time. Each load is a multiple of the mean load. A sample
     *     normally fills the time since the previous sample. If the two samples are more than three seconds apart, the
     *     picture shows a gap instead.
     */
    void heatMap(Map<String, Map<Instant, Double>> loads, Map<Instant, String> notes, List<OperationInfo> operations) {
        NavigableSet<Instant> times = new TreeSet<>();
        loads.values().forEach(samples -> times.addAll(samples.keySet()));
        if (times.isEmpty()) {
            times.add(Instant.EPOCH);
        }
        beginTimeChart(title, times.first().minusSeconds(1), times.last());
        cells(loads);
        endTimeChart(loads.size() * NODE_HEIGHT, notes, operations);
        legend(height);
        height += 46;
    }

    /** Adds a curve of the operations in each second since {@code from}. */
    public void throughput(
            String heading, Instant from, double[] rates, Map<Instant, String> notes, List<OperationInfo> operations) {
        beginTimeChart(heading, from, from.plusSeconds(Math.max(1, rates.length)));
        double highest = Arrays.stream(rates).reduce(1, Math::max);
        int step = (int) Math.pow(10, Math.floor(Math.log10(highest)));
        double limit = Math.ceil(highest / step) * step;
        int bottom = height + TOP + CURVE_HEIGHT;
        for (int rate = 0; rate <= limit; rate += step) {
            gridLine(bottom - (int) (CURVE_HEIGHT * (rate / limit)), String.format(Locale.ROOT, "%,d ops/s", rate));
        }
        StringJoiner points = new StringJoiner(" ");
        for (int second = 0; second < rates.length; second++) {
            double x = x(from.plusSeconds(second).plusMillis(500));
            points.add(number(x) + "," + number(bottom - CURVE_HEIGHT * rates[second] / limit));
        }
        add("<polyline fill='none' stroke='" + ACCENT + "' stroke-width='1.8' points='" + points + "'/>");
        endTimeChart(CURVE_HEIGHT, notes, operations);
    }

    /**
     * Adds bar charts in two columns, starting with the left column. Each chart has its own scale, and its first bar is
     * highlighted.
     *
     * @param charts the labeled values of each chart, by the chart's heading
     */
    public void bars(Map<String, Map<String, Double>> charts) {
        int[] bottoms = {height, height};
        int index = 0;
        for (Map.Entry<String, Map<String, Double>> chart : charts.entrySet()) {
            int column = 2 * index++ / charts.size();
            int left = 10 + column * WIDTH / 2;
            int y = bottoms[column] + LANE_HEIGHT;
            heading(left, y, chart.getKey());
            double highest = Collections.max(chart.getValue().values());
            String color = ACCENT;
            for (Map.Entry<String, Double> bar : chart.getValue().entrySet()) {
                y += LANE_HEIGHT;
                double length = LONGEST_BAR * bar.getValue() / highest;
                text(left, y, "start", bar.getKey());
                box("bar", left + LEFT, y - 12, length, 15, color);
                text(left + LEFT + length + 5, y, "start", String.format(Locale.ROOT, "%,.0f", bar.getValue()));
                color = "#b0b8c1";
            }
            bottoms[column] = y + LANE_HEIGHT;
        }
        height = Math.max(bottoms[0], bottoms[1]);
    }

    /** Returns the SVG document. */
    public String toSvg() {
        return "<svg xmlns='http://www.w3.org/2000/svg' width='" + WIDTH + "' height='" + height + "' viewBox='0 0 "
                + WIDTH + " " + height + "' font-family='sans-serif' font-size='13' fill='" + INK + "'>\n"
                + "<title>" + escape(title) + "</title>\n"
                + "<rect width='100%' height='100%' rx='8' fill='#ffffff'/>\n" + svg + "</svg>\n";
    }

    private void beginTimeChart(String heading, Instant from, Instant to) {
        start = from;
        end = to;
        heading(LEFT, height + 28, heading);
    }

    private void endTimeChart(int chartHeight, Map<Instant, String> notes, List<OperationInfo> operations) {
        int lanesTop = height + TOP + chartHeight + 6;
        int axis = lanesTop + LANES.size() * LANE_HEIGHT + 4;
        lanes(operations, lanesTop);
        notes(notes, axis);
        timeAxis(axis);
        height = axis + 58;
    }

    /** Returns the color for a load that is given as a multiple of the mean. */
    private static String color(double load) {
        int index = 0;
        while (index + 1 < LOWER_BOUNDS.length && load >= LOWER_BOUNDS[index + 1]) {
            index++;
        }
        return COLORS.get(index);
    }

    private void heading(int x, int y, String text) {
        add("<text x='" + x + "' y='" + y + "' font-size='16' font-weight='bold'>" + escape(text) + "</text>");
    }

    private void gridLine(int y, String label) {
        text(LEFT - 10, y + 4, "end", label);
        add("<path d='M" + LEFT + "," + y + " h" + PLOT_WIDTH + "' stroke='#d0d7de'/>");
    }

    private void cells(Map<String, Map<Instant, Double>> loads) {
        int y = height + TOP;
        for (Map.Entry<String, Map<Instant, Double>> node : loads.entrySet()) {
            text(LEFT - 10, y + NODE_HEIGHT / 2 + 3, "end", "node " + node.getKey());
            Instant previous = start;
            for (Map.Entry<Instant, Double> sample : node.getValue().entrySet()) {
                Instant time = sample.getKey();
                double left = x(time.isAfter(previous.plus(MAX_INTERVAL)) ? time.minusSeconds(1) : previous);
                double right = x(time);
                box("load", left, y, right - left, NODE_HEIGHT - 2, color(sample.getValue()));
                previous = time;
            }
            y += NODE_HEIGHT;
        }
    }

    private void lanes(List<OperationInfo> operations, int top) {
        int y = top + LANE_HEIGHT / 2;
        for (Lane lane : LANES) {
            gridLine(y, lane.label());
            for (OperationInfo operation : operations) {
                if (operation.kind() == lane.kind() && operation.outcome() == OperationInfo.Outcome.DONE) {
                    Instant ended = operation.ended().orElseThrow();
                    if (isShown(ended)) {
                        add("<path class='" + lane.kind() + "' d='M" + number(x(ended)) + "," + y + " " + lane.shape()
                                + "' stroke='#ffffff'/>");
                    }
                }
            }
            y += LANE_HEIGHT;
        }
    }

    private void notes(Map<Instant, String> notes, int bottom) {
        notes.forEach((time, note) -> {
            if (isShown(time) && time.isAfter(start.plusSeconds(1))) {
                add("<path d='M" + number(x(time)) + "," + (height + TOP - 22) + " V" + bottom + "' stroke='" + INK
                        + "' stroke-dasharray='4 3'/>");
                text(x(time) + 6, height + TOP - 9, "start", note);
            }
        });
    }

    private void timeAxis(int y) {
        add("<path d='M" + LEFT + "," + y + " h" + PLOT_WIDTH + "' stroke='" + INK + "'/>");
        long seconds = Duration.between(start, end).toSeconds();
        long step = 5 * (1 + seconds / 75);
        for (long second = 0; second <= seconds; second += step) {
            double x = x(start.plusSeconds(second));
            add("<path d='M" + number(x) + "," + y + " v5' stroke='" + INK + "'/>");
            text(x, y + 19, "middle", Long.toString(second));
        }
        text(LEFT + PLOT_WIDTH / 2.0, y + 38, "middle", "time in seconds");
    }

    private void legend(int y) {
        int left = LEFT + PLOT_WIDTH - COLORS.size() * SWATCH_WIDTH;
        text(left - 12, y + 12, "end", "load as a multiple of the mean of all nodes");
        for (int i = 0; i < COLORS.size(); i++) {
            box("legend", left + i * SWATCH_WIDTH, y, SWATCH_WIDTH, 14, COLORS.get(i));
            text(left + i * SWATCH_WIDTH, y + 30, "middle", number(LOWER_BOUNDS[i]));
        }
    }

    private boolean isShown(Instant time) {
        return !time.isBefore(start) && !time.isAfter(end);
    }

    private double x(Instant time) {
        double elapsed = (double) Duration.between(start, time).toMillis();
        return LEFT + PLOT_WIDTH * elapsed / Duration.between(start, end).toMillis();
    }

    private void box(String cssClass, double x, int y, double width, int height, String color) {
        add("<rect class='" + cssClass + "' x='" + number(x) + "' y='" + y + "' width='" + number(width) + "' height='"
                + height + "' fill='" + color + "' shape-rendering='crispEdges'/>");
    }

    private void text(double x, int y, String anchor, String text) {
        add("<text x='" + number(x) + "' y='" + y + "' text-anchor='" + anchor + "'>" + escape(text) + "</text>");
    }

    private void add(String element) {
        svg.append(element).append('\n');
    }

    private static String number(double value) {
        return String.format(Locale.ROOT, "%.1f", value);
    }

    private static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }
}
