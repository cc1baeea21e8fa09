package io.elastickv.samples;

import io.elastickv.api.OperationInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Draws the measured load of each node over time as an SVG heat map. Rows below the heat map mark the completed splits,
 * leader transfers and replica moves. The picture has an opaque background, so it is readable on light and dark pages.
 */
final class NodeHeatMap {

    private static final int WIDTH = 860;
    private static final int LEFT = 130;
    private static final int PLOT_WIDTH = 700;
    private static final int TOP = 66;
    private static final int NODE_HEIGHT = 30;
    private static final int LANE_HEIGHT = 20;
    private static final int SWATCH_WIDTH = 56;
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(3);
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
    private final Instant start;
    private final Instant end;

    private NodeHeatMap(Instant start, Instant end) {
        this.start = start;
        this.end = end;
    }

    /**
     * Returns the heat map as an SVG document. Each entry of {@code notes} is drawn as a labeled vertical line at the
     * note's time. Notes and operations outside the picture's time span are left out. Notes from before the first load
     * measurement are left out too.
     *
     * @param title the heading of the picture
     * @param loads the load samples of each node, ordered by time. Each load is a multiple of the mean load. A sample
     *     normally fills the time since the previous sample. If the two samples are more than three seconds apart, the
     *     picture shows a gap instead.
     * @param notes labels for vertical lines, by time
     * @param operations the operations to mark, each at the time when it ended
     */
    static String draw(
            String title,
            Map<String, Map<Instant, Double>> loads,
            Map<Instant, String> notes,
            List<OperationInfo> operations) {
        NavigableSet<Instant> times = new TreeSet<>();
        loads.values().forEach(samples -> times.addAll(samples.keySet()));
        if (times.isEmpty()) {
            times.add(Instant.EPOCH);
        }
        NodeHeatMap map = new NodeHeatMap(times.first().minusSeconds(1), times.last());
        int lanesTop = TOP + loads.size() * NODE_HEIGHT + 6;
        int axis = lanesTop + LANES.size() * LANE_HEIGHT + 4;
        map.frame(title, axis + 104);
        map.cells(loads);
        map.lanes(operations, lanesTop);
        map.notes(notes, axis);
        map.timeAxis(axis);
        map.legend(axis + 58);
        return map.svg.append("</svg>\n").toString();
    }

    /** Returns the color for a load that is given as a multiple of the mean. */
    private static String color(double load) {
        int index = 0;
        while (index + 1 < LOWER_BOUNDS.length && load >= LOWER_BOUNDS[index + 1]) {
            index++;
        }
        return COLORS.get(index);
    }

    private void frame(String title, int height) {
        add("<svg xmlns='http://www.w3.org/2000/svg' width='" + WIDTH + "' height='" + height + "' viewBox='0 0 "
                + WIDTH + " " + height + "' font-family='sans-serif' font-size='13' fill='" + INK + "'>");
        add("<title>" + escape(title) + "</title>");
        add("<rect width='100%' height='100%' rx='8' fill='#ffffff'/>");
        add("<text x='" + LEFT + "' y='28' font-size='16' font-weight='bold'>" + escape(title) + "</text>");
    }

    private void cells(Map<String, Map<Instant, Double>> loads) {
        int y = TOP;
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
            text(LEFT - 10, y + 4, "end", lane.label());
            add("<path d='M" + LEFT + "," + y + " h" + PLOT_WIDTH + "' stroke='#d0d7de'/>");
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
                add("<path d='M" + number(x(time)) + "," + (TOP - 22) + " V" + bottom + "' stroke='" + INK
                        + "' stroke-dasharray='4 3'/>");
                text(x(time) + 6, TOP - 9, "start", note);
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
