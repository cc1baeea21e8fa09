package io.elastickv.benchmarks.elastic;

import io.elastickv.api.OperationInfo;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.samples.Plot;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.StringJoiner;

/**
 * The throughput and the placement operations of one benchmark run. Times are in seconds since {@code start}.
 *
 * @param samples the progress of the load, in ascending order of time, starting at time 0
 * @param marks the actions of the benchmark itself, such as starting a node
 */
record Timeline(
        String title, Instant start, List<Sample> samples, List<OperationInfo> operations, Map<Instant, String> marks) {

    /** The total number of operations that the load had completed at a point in time. */
    record Sample(double seconds, long completed) {}

    /** Returns the length of the timeline. */
    double seconds() {
        return samples.get(samples.size() - 1).seconds();
    }

    /** Adds a chart of this timeline to a plot. */
    void drawOn(Plot plot) {
        double[] rates = new double[(int) seconds()];
        Arrays.setAll(rates, second -> perSecond(second, second + 1));
        plot.throughput(title, start, rates, marks, operations);
    }

    /** Returns the mean throughput in an interval, or NaN if the timeline does not cover the interval. */
    double perSecond(double from, double to) {
        return (completedAt(to) - completedAt(from)) / (to - from);
    }

    /**
     * Returns how many seconds after {@code from} the throughput first reaches {@code goal}, or an empty result if it
     * never does. The throughput is averaged over a window of {@code width} seconds, which moves forward in steps of
     * one second. The result refers to the end of the window.
     */
    OptionalInt secondsUntil(double goal, double from, int width) {
        for (int end = width; from + end <= seconds(); end++) {
            if (perSecond(from + (end - width), from + end) >= goal) {
                return OptionalInt.of(end);
            }
        }
        return OptionalInt.empty();
    }

    /** Lists the throughput in each period of {@code width} seconds, relative to {@code baseline}. */
    String ratios(double first, int width, double baseline) {
        StringJoiner steps = new StringJoiner(", ", "[", "]");
        for (double from = first; from + width <= seconds(); from += width) {
            steps.add(MarkdownTable.number(perSecond(from, from + width) / baseline));
        }
        return steps.toString();
    }

    /** Interpolates between the two adjacent samples, because a busy machine takes samples late. */
    private double completedAt(double time) {
        for (int i = 1; i < samples.size(); i++) {
            Sample earlier = samples.get(i - 1);
            Sample later = samples.get(i);
            if (earlier.seconds() <= time && time <= later.seconds()) {
                double fraction = (time - earlier.seconds()) / (later.seconds() - earlier.seconds());
                return earlier.completed() + fraction * (later.completed() - earlier.completed());
            }
        }
        return Double.NaN;
    }
}
