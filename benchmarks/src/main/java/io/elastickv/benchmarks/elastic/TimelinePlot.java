package io.elastickv.benchmarks.elastic;

import io.elastickv.api.OperationInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Draws timelines as an SVG image, one below the other. Each chart shows the throughput, and the placement operations
 * in labeled lanes on the same time axis. The image has its own background, so it is readable on light and dark pages.
 */
final class TimelinePlot {

    private static final int WIDTH = 900;
    private static final int LEFT = 140;
    private static final int RIGHT = WIDTH - 24;
    private static final int CHART_HEIGHT = 190;
    private static final int ROW_HEIGHT = 9;
    private static final int MIN_BAR_WIDTH = 4;
    private static final String THROUGHPUT_COLOR = "#0072b2";
    private static final String GRID = "stroke='#dde1e6'";
    private static final String DASHED = "stroke='#57606a' stroke-dasharray='4 3'";

    private enum Lane {
        SPLITS("Splits", "#d55e00"),
        TRANSFERS("Leadership transfers", "#009e73"),
        MOVES("Replica moves", "#8250df"),
        MERGES("Merges", "#b58900"),
        OTHERS("Other operations", "#6e7781");

        final String label;
        final String color;

        Lane(String label, String color) {
            this.label = label;
            this.color = color;
        }

        static Lane of(OperationInfo operation) {
            return switch (operation.kind()) {
                case SPLIT_SHARD -> SPLITS;
                case TRANSFER_LEADER -> TRANSFERS;
                case MOVE_REPLICA -> MOVES;
                case MERGE_SHARDS -> MERGES;
                default -> OTHERS;
            };
        }
    }

    private final StringBuilder body = new StringBuilder();
    /** The y coordinate at which the next element is drawn. The image is still empty below this coordinate. */
    private double y;

    private double pixelsPerSecond;

    private TimelinePlot() {}

    /** Returns the text of an SVG file that shows the timelines. */
    static String svg(List<Timeline> timelines) {
        TimelinePlot plot = new TimelinePlot();
        timelines.forEach(plot::chart);
        plot.legend();
        return String.format(
                Locale.ROOT,
                "<svg xmlns='http://www.w3.org/2000/svg' width='%1$d' height='%2$.0f' viewBox='0 0 %1$d %2$.0f'"
                        + " font-family='sans-serif' font-size='12' fill='#1f2328' role='img'>\n"
                        + "<title>Throughput over time, with the placement operations</title>\n"
                        + "<rect width='100%%' height='100%%' rx='6' fill='#ffffff'/>\n%3$s</svg>\n",
                WIDTH,
                plot.y,
                plot.body);
    }

    /**
     * Returns the smallest distance between axis ticks that covers {@code range} in at most {@code mostSteps} steps.
     * The distance is 1, 2 or 5 times a power of ten.
     */
    static int tickStep(double range, int mostSteps) {
        for (int power = 1; ; power *= 10) {
            for (int factor : new int[] {1, 2, 5}) {
                if ((double) factor * power * mostSteps >= range) {
                    return factor * power;
                }
            }
        }
    }

    private void chart(Timeline timeline) {
        pixelsPerSecond = (RIGHT - LEFT) / Math.max(1, timeline.seconds());
        text(16, y + 26, "font-size='15' font-weight='bold'", timeline.title());
        y += 58;
        double top = y;
        throughput(timeline);
        for (Lane lane : Lane.values()) {
            lane(timeline, lane);
        }
        for (Timeline.Mark mark : timeline.marks()) {
            line(x(mark.seconds()), top - 16, x(mark.seconds()), y, DASHED);
            text(x(mark.seconds()) + 4, top - 6, "font-size='11'", mark.label());
        }
        int step = tickStep(timeline.seconds(), 14);
        for (int second = 0; second <= timeline.seconds(); second += step) {
            line(x(second), y, x(second), y + 4, "stroke='#57606a'");
            text(x(second), y + 17, "text-anchor='middle'", Integer.toString(second));
        }
        text((LEFT + RIGHT) / 2.0, y + 34, "text-anchor='middle'", "Time in seconds");
        y += 40;
    }

    private void throughput(Timeline timeline) {
        double[] rates = IntStream.range(0, (int) timeline.seconds())
                .mapToDouble(second -> timeline.perSecond(second, second + 1))
                .toArray();
        double highest = 1;
        for (double rate : rates) {
            highest = Math.max(highest, rate);
        }
        int step = tickStep(highest, 6);
        double limit = Math.ceil(highest / step) * step;
        y += CHART_HEIGHT;
        for (int rate = 0; rate <= limit; rate += step) {
            double level = y - CHART_HEIGHT * (rate / limit);
            line(LEFT, level, RIGHT, level, GRID);
            text(LEFT - 8, level + 4, "text-anchor='end'", String.format(Locale.ROOT, "%,d", rate));
        }
        text(CHART_HEIGHT / 2.0 - y, 60, "text-anchor='middle' transform='rotate(-90)'", "Operations per second");
        add("<polyline fill='none' stroke='%s' stroke-width='1.8' stroke-linejoin='round' points='", THROUGHPUT_COLOR);
        for (int second = 0; second < rates.length; second++) {
            add("%.1f,%.1f ", x(second + 0.5), y - CHART_HEIGHT * rates[second] / limit);
        }
        add("'/>\n");
        y += 8;
    }

    /** Draws a bar for each operation of a lane. Bars that would overlap are put into different rows. */
    private void lane(Timeline timeline, Lane lane) {
        List<OperationInfo> operations = timeline.operations().stream()
                .filter(operation -> Lane.of(operation) == lane)
                .toList();
        if (operations.isEmpty() && lane == Lane.OTHERS) {
            return;
        }
        List<Double> rowEnds = new ArrayList<>();
        for (OperationInfo operation : operations) {
            double from = x(timeline.secondsAt(operation.started()));
            double end = x(operation.ended().map(timeline::secondsAt).orElse(timeline.seconds()));
            double to = Math.max(end, from + MIN_BAR_WIDTH);
            int row = 0;
            while (row < rowEnds.size() && rowEnds.get(row) >= from) {
                row++;
            }
            if (row == rowEnds.size()) {
                rowEnds.add(to);
            } else {
                rowEnds.set(row, to);
            }
            bar(from, y + 6 + row * ROW_HEIGHT, to - from, lane.color, operation.what());
        }
        text(LEFT - 8, y + 14, "text-anchor='end'", lane.label);
        y += 10 + Math.max(1, rowEnds.size()) * ROW_HEIGHT;
        line(LEFT, y, RIGHT, y, GRID);
    }

    private void legend() {
        y += 14;
        line(LEFT, y, LEFT + 24, y, "stroke='" + THROUGHPUT_COLOR + "' stroke-width='1.8'");
        text(LEFT + 30, y + 4, "", "Throughput in each second");
        bar(LEFT + 215, y - 3, 24, Lane.MOVES.color, "A placement operation");
        text(LEFT + 245, y + 4, "", "Placement operation, from start to end");
        line(LEFT + 510, y - 8, LEFT + 510, y + 8, DASHED);
        text(LEFT + 518, y + 4, "", "Action of the benchmark");
        y += 20;
    }

    private double x(double seconds) {
        return Math.min(RIGHT, LEFT + Math.max(0, seconds) * pixelsPerSecond);
    }

    private void bar(double left, double top, double width, String color, String tooltip) {
        add(
                "<rect x='%.1f' y='%.1f' width='%.1f' height='%d' fill='%s'><title>%s</title></rect>\n",
                left, top, width, ROW_HEIGHT - 2, color, escape(tooltip));
    }

    private void line(double x1, double y1, double x2, double y2, String style) {
        add("<line x1='%.1f' y1='%.1f' x2='%.1f' y2='%.1f' %s/>\n", x1, y1, x2, y2, style);
    }

    private void text(double left, double baseline, String style, String text) {
        add("<text x='%.1f' y='%.1f' %s>%s</text>\n", left, baseline, style, escape(text));
    }

    private void add(String format, Object... arguments) {
        body.append(String.format(Locale.ROOT, format, arguments));
    }

    private static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }
}
