package io.elastickv.benchmarks.elastic;

import static io.elastickv.benchmarks.elastic.ElasticSetup.KEYS;
import static io.elastickv.benchmarks.elastic.ElasticSetup.TIMEOUT;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.SlotRange;
import io.elastickv.benchmarks.measure.ClosedLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;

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
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 5, setup)) {
            ClusterView view = cluster.client().cluster();
            cluster.client().admin().setAutomation(Automation.OFF, TIMEOUT);
            setup.warm(cluster);
            List<ElasticLoad> loads = new ArrayList<>();
            long failed = 0;
            for (int i = 0; i < Math.max(baselineWindows, windows); i++) {
                Bytes[] keys = ElasticLoad.keysIn(window(i)::contains, KEYS);
                loads.add(new ElasticLoad(cluster.client(), keys, ElasticLoad.uniform(KEYS)));
                failed += loads.get(i).fill();
            }
            setup.quota().limit(cluster.pids());
            System.out.printf(
                    "== moving hot spot: 5 processes, replication 3, half puts, half gets, %d outstanding, all in %d"
                            + " slots that change every %d s%n",
                    setup.outstanding(), SLOTS, dwell.toSeconds());
            AtomicInteger current = new AtomicInteger();
            ClosedLoop loop = new ClosedLoop(index -> loads.get(current.get()).start(index), setup.outstanding());
            Thread.sleep(5_000); // Warm up.
            loop.measure();
            ElasticWatch watch = new ElasticWatch(view, loop);
            TimelineRecorder recorder = new TimelineRecorder(view, loop);
            double off = meanRate(watch, recorder, current, "off", baselineWindows);
            cluster.client().admin().setAutomation(Automation.ALL, TIMEOUT);
            double on = meanRate(watch, recorder, current, "on", windows);
            int shards = view.shards().size();
            Timeline timeline = recorder.finish("A hot spot that moves every " + dwell.toSeconds() + " s, five nodes");
            setup.plot().accept(timeline);
            failed += loop.stopAndCountFailed();
            OperationSummary summary = new OperationSummary(timeline.operations());
            System.out.printf(Locale.ROOT, "throughput %.2f times that with automation off%n", on / off);
            System.out.printf("failed %d; %d shards; %s; %s%n", failed, shards, summary.byKind(), summary.moves());
            watch.printReasonsForInaction();
            summary.printEach();
            return failed;
        }
    }

    /** Moves the load through the first {@code count} windows, and returns the mean operations per second. */
    private double meanRate(
            ElasticWatch watch, TimelineRecorder recorder, AtomicInteger current, String automation, int count)
            throws InterruptedException {
        double sum = 0;
        for (int i = 0; i < count; i++) {
            current.set(i);
            recorder.mark(i == 0 ? "automation " + automation : "");
            SlotRange slots = window(i);
            sum += watch.measure(automation + ", slots " + slots.first() + "-" + slots.last(), dwell)
                    .perSecond();
        }
        return sum / count;
    }
}
