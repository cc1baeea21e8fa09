package io.elastickv.benchmarks.elastic;

import io.elastickv.benchmarks.measure.ClosedLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Measures how a repeated action on the cluster affects latency. For each repetition, the highest latency during the
 * action is compared with the highest latency in an equally long quiet period shortly afterwards. Not thread-safe.
 */
final class Pauses {

    /**
     * The minimum time for which latencies are observed from the start of an action, so that effects shortly after a
     * brief action are included.
     */
    private static final long LEAST_MILLIS = 500;
    /** The time allowed for the cluster to clean up after an action, before the quiet period starts. */
    private static final long REST_MILLIS = 1_000;

    /** An action on the cluster. */
    interface Action {
        /** Performs the action and returns when it is complete. */
        void run() throws InterruptedException;
    }

    private final ClosedLoop loop;
    private final List<Double> durations = new ArrayList<>();
    private final List<Double> meanwhile = new ArrayList<>();
    private final List<Double> otherwise = new ArrayList<>();

    /**
     * Measures the operations of {@code loop}. While this object is in use, no other code may call
     * {@code loop.takeLatencyMicros()}.
     */
    Pauses(ClosedLoop loop) {
        this.loop = loop;
    }

    /** Performs the action once and returns a one-line description of the result. */
    String during(Action action) throws InterruptedException {
        loop.takeLatencyMicros();
        long startNanos = System.nanoTime();
        action.run();
        double millis = millisSince(startNanos);
        Thread.sleep(Math.max(0, LEAST_MILLIS - (long) millis));
        long watchedMillis = (long) millisSince(startNanos);
        meanwhile.add(longestMillis());
        durations.add(millis);
        Thread.sleep(REST_MILLIS);
        loop.takeLatencyMicros();
        Thread.sleep(watchedMillis);
        otherwise.add(longestMillis());
        return String.format(
                Locale.ROOT,
                "done in %.1f ms; longest operation %.1f ms, %.1f ms in as long without",
                millis,
                last(meanwhile),
                last(otherwise));
    }

    /** Returns a one-line summary of all repetitions. */
    String summary() {
        int half = meanwhile.size() / 2;
        return String.format(
                Locale.ROOT,
                "%d times, done in %.0f ms; longest operation %.1f ms (%.1f-%.1f; first half %.1f,"
                        + " second half %.1f), in as long"
                        + " without %.1f ms (%.1f-%.1f); medians",
                meanwhile.size(),
                median(durations),
                median(meanwhile),
                least(meanwhile),
                most(meanwhile),
                median(meanwhile.subList(0, half)),
                median(meanwhile.subList(half, meanwhile.size())),
                median(otherwise),
                least(otherwise),
                most(otherwise));
    }

    private double longestMillis() {
        return loop.takeLatencyMicros().getMaxValue() / 1e3;
    }

    private static double millisSince(long startNanos) {
        return (System.nanoTime() - startNanos) / (double) TimeUnit.MILLISECONDS.toNanos(1);
    }

    private static double last(List<Double> values) {
        return values.get(values.size() - 1);
    }

    private static double least(List<Double> values) {
        return values.stream().mapToDouble(Double::doubleValue).min().orElse(Double.NaN);
    }

    private static double most(List<Double> values) {
        return values.stream().mapToDouble(Double::doubleValue).max().orElse(Double.NaN);
    }

    private static double median(List<Double> values) {
        return values.isEmpty() ? Double.NaN : values.stream().sorted().toList().get(values.size() / 2);
    }
}
