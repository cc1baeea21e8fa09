package io.elastickv.benchmarks.elastic;

import static io.elastickv.benchmarks.elastic.ElasticSetup.KEYS;
import static io.elastickv.benchmarks.elastic.ElasticSetup.TIMEOUT;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.SlotRange;
import io.elastickv.benchmarks.elastic.ElasticWatch.Phase;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Samples;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures how a cluster of five processes follows a moving hot spot. All load goes to one range of slots, called a
 * window, and moves to another window at regular intervals. The same sequence of windows runs first with automatic
 * rebalancing off and then with automatic rebalancing on.
 *
 * @param dwell how long the load stays in one window
 * @param baselineWindows the number of windows with automation off
 * @param windows the number of windows with automation on
 */
record MovingHotSpotRun(ElasticSetup setup, Duration dwell, int baselineWindows, int windows) {

    /** The size of a window, which is also the size of each of the eight initial shards. */
    private static final int SLOTS = 2_048;

    /** The number of initial windows with automation on in which the rebalancing code is not JIT-compiled yet. */
    private static final int COLD_WINDOWS = 2;

    /**
     * Returns the range of slots that receives all load in phase {@code index} of the benchmark. The cluster starts
     * with eight equal shards, and every range straddles the boundary between two of them. From one phase to the next,
     * the range jumps by three or four shards.
     */
    static SlotRange window(int index) {
        int first = index * 3 % 7 * SLOTS + 300 + index * 577 % 1_450;
        return new SlotRange(first, first + SLOTS - 1);
    }

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        try (ElasticProcesses cluster = setup.start(directory, 5)) {
            ClusterView view = cluster.client().cluster();
            cluster.client().admin().setAutomation(Automation.OFF, TIMEOUT);
            setup.warm(cluster);
            List<ElasticLoad> loads = new ArrayList<>();
            long failed = 0;
            for (int i = 0; i < Math.max(baselineWindows, windows); i++) {
                Bytes[] keys = ElasticLoad.keysIn(window(i)::contains, KEYS);
                loads.add(new ElasticLoad(cluster.client(), keys, ElasticLoad.uniform(KEYS), 50));
                failed += loads.get(i).fill();
            }
            setup.quota().limit(cluster.pids());
            System.out.printf(
                    "== moving hot spot: 5 processes, replication 3, half puts, half gets, %d outstanding, all in %d"
                            + " slots that change every %d s%n",
                    setup.outstanding(), SLOTS, dwell.toSeconds());
            AtomicInteger current = new AtomicInteger();
            ClosedLoop loop =
                    new ClosedLoop(index -> loads.get(current.get()).start(index), setup.outstanding(), Long.MAX_VALUE);
            Thread.sleep(5_000); // Warm up.
            loop.measure();
            ElasticWatch watch = new ElasticWatch(view, loop);
            TimelineRecorder recorder = new TimelineRecorder(view, loop);
            List<Phase> offPhases = new ArrayList<>();
            for (int i = 0; i < baselineWindows; i++) {
                current.set(i);
                recorder.mark(i == 0 ? "automation off" : "");
                offPhases.add(measure(watch, "off", i));
            }
            cluster.client().admin().setAutomation(Automation.ALL, TIMEOUT);
            List<Phase> onPhases = new ArrayList<>();
            List<Integer> shards = new ArrayList<>();
            for (int i = 0; i < windows; i++) {
                current.set(i);
                recorder.mark(i == 0 ? "automation on" : "");
                onPhases.add(measure(watch, "on", i));
                shards.add(view.shards().size());
            }
            Timeline timeline = recorder.finish("A hot spot that moves every " + dwell.toSeconds() + " s, five nodes");
            setup.plot().accept(timeline);
            failed += loop.stopAndCountFailed();
            double[] off = each(offPhases, Phase::perSecond);
            double[] on = each(onPhases, Phase::perSecond);
            OperationSummary summary = new OperationSummary(timeline.operations());
            System.out.printf(
                    Locale.ROOT,
                    "moving hot spot: throughput %.2f times that with automation off (%.0f/s and %.0f/s); failed %d%n"
                            + "moving hot spot: ratio in each window %s%n"
                            + "moving hot spot: shards at the end of each window %s%n"
                            + "moving hot spot: operations %d %s; %s%n",
                    mean(on) / mean(off),
                    mean(on),
                    mean(off),
                    failed,
                    ratios(on, off),
                    shards,
                    timeline.operations().size(),
                    summary.byKind(),
                    summary.moves());
            double[] speedOff = each(offPhases, Phase::speed);
            double[] speedOn = each(onPhases, Phase::speed);
            System.out.printf(
                    Locale.ROOT,
                    "moving hot spot: processor speed %.2f times that with automation off; in each window %s%n",
                    mean(speedOn) / mean(speedOff),
                    ratios(speedOn, speedOff));
            ToDoubleFunction<Phase> longestMillis = phase -> phase.micros().getMaxValue() / 1e3;
            System.out.println("moving hot spot: median longest operation "
                    + compareLongest(each(onPhases, longestMillis), each(offPhases, longestMillis)));
            watch.printReasonsForInaction();
            summary.printEach();
            return failed;
        }
    }

    private Phase measure(ElasticWatch watch, String automation, int index) throws InterruptedException {
        SlotRange slots = window(index);
        return watch.measure(automation + ", slots " + slots.first() + "-" + slots.last(), dwell);
    }

    /**
     * Formats one throughput ratio, {@code on[i] / off[i]}, for each window (a range of busy slots). {@code on} was
     * measured with automation on, and {@code off} with automation off. If {@code off} has no value for a window, the
     * divisor is the mean of {@code off}.
     */
    static String ratios(double[] on, double[] off) {
        return IntStream.range(0, on.length)
                .mapToObj(i -> String.format(Locale.ROOT, "%.2f", on[i] / (i < off.length ? off[i] : mean(off))))
                .collect(Collectors.joining(", ", "[", "]"));
    }

    /** Compares the medians of the windows' longest operations, omitting the cold windows with automation on. */
    static String compareLongest(double[] onMillis, double[] offMillis) {
        if (onMillis.length <= COLD_WINDOWS) {
            return "not measured, because it needs more than " + COLD_WINDOWS + " windows with automation on";
        }
        Samples on = new Samples();
        Samples off = new Samples();
        Arrays.stream(onMillis).skip(COLD_WINDOWS).forEach(on::add);
        Arrays.stream(offMillis).forEach(off::add);
        return String.format(
                Locale.ROOT,
                "%.2f times that with automation off (%.1f ms and %.1f ms)",
                on.median() / off.median(),
                on.median(),
                off.median());
    }

    private static double[] each(List<Phase> phases, ToDoubleFunction<Phase> figure) {
        return phases.stream().mapToDouble(figure).toArray();
    }

    private static double mean(double[] values) {
        return Arrays.stream(values).average().orElseThrow();
    }
}
