package io.elastickv.benchmarks.elastic;

import io.elastickv.api.ClusterView;
import io.elastickv.api.OperationInfo;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Load;
import io.elastickv.benchmarks.measure.MarkdownTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;

/**
 * Adds a fourth node to three nodes under a uniform load, and measures how soon the throughput rises. Times count from
 * the start of the new process, so they include the start of its JVM.
 *
 * @param settling the minimum time between applying the quota and the first measurement
 * @param mostSeconds the maximum additional time to wait until the placement operations have stopped
 * @param duration how long the throughput is recorded after the new node is ready
 */
record JoinRun(ElasticSetup setup, Duration settling, int mostSeconds, Duration duration) {

    private static final double GOAL = 1.2;
    private static final int STEP_SECONDS = 5;
    private static final Duration FIRST_PHASE = Duration.ofSeconds(15);

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 3, setup)) {
            ClusterView view = cluster.client().cluster();
            System.out.printf(
                    "== join: 3 processes, replication 3, half puts, half gets, %d outstanding, uniform keys%n",
                    setup.outstanding());
            ClosedLoop loop = ElasticSetup.uniformLoad(cluster, setup.outstanding());
            Thread.sleep(setup.warming().toMillis());
            setup.quota().limit(cluster.pids());
            Thread.sleep(settling.toMillis());
            awaitNoOperations(new ElasticWatch(view, loop), view);
            loop.measure();
            TimelineRecorder recorder = new TimelineRecorder(view, loop);
            setup.quota().takeSaturation(cluster.pids());
            ElasticWatch.Phase before = new ElasticWatch(view, loop).measure("before", setup.window());
            setup.quota().printSaturation(cluster.pids());

            ElasticWatch watch = new ElasticWatch(view, loop);
            double joined = recorder.mark("fourth node starts");
            cluster.add();
            setup.quota().limit(cluster.pids());
            System.out.printf(
                    Locale.ROOT,
                    "The fourth node was ready %.1f s after its process started. Its JVM started without a quota and"
                            + " now has the same quota as the others. Times count from the start of the process.%n",
                    watch.seconds());
            measureAfterJoin(watch, cluster, loop);
            setup.quota().printSaturation(cluster.pids());
            Timeline timeline = recorder.finish("A fourth node joins three nodes under a uniform load");
            setup.plot().accept(timeline);
            long failed = loop.stopAndCountFailed();
            printRatios(timeline, joined, before.perSecond(), failed);
            OperationSummary summary = new OperationSummary(watch.operations());
            System.out.printf("join: %s; %s; %s%n", watch.layout(cluster.running()), summary.byKind(), summary.moves());
            watch.printReasonsForInaction();
            summary.printEach();
            return failed;
        }
    }

    /** Measures the first seconds separately, because the replicas move during that time. */
    private void measureAfterJoin(ElasticWatch watch, ElasticProcesses cluster, Load load) throws InterruptedException {
        Duration first = duration.compareTo(FIRST_PHASE) < 0 ? duration : FIRST_PHASE;
        NodeCpu cpu = new NodeCpu(cluster, load);
        watch.measure("just after the node was ready", first);
        cpu.print("just after");
        if (duration.compareTo(first) > 0) {
            cpu = new NodeCpu(cluster, load);
            watch.measure("later", duration.minus(first));
            cpu.print("later");
        }
    }

    /** Waits until no placement operation has run for one step. */
    private void awaitNoOperations(ElasticWatch clock, ClusterView view) throws InterruptedException {
        while (clock.seconds() < mostSeconds) {
            List<OperationInfo> earlier = view.operations();
            Thread.sleep(STEP_SECONDS * 1_000L);
            if (earlier.stream().noneMatch(OperationInfo::isRunning) && earlier.equals(view.operations())) {
                return;
            }
        }
        System.out.println("The three nodes did not settle within " + mostSeconds + " s. Measuring anyway.");
    }

    private static void printRatios(Timeline timeline, double joined, double before, long failed) {
        String steps = timeline.ratios(joined, STEP_SECONDS, before);
        OptionalInt reached = timeline.secondsUntil(GOAL * before, joined, STEP_SECONDS);
        System.out.printf("join: ratio in each %d s %s%n", STEP_SECONDS, steps);
        System.out.printf(
                "join: ratio in the first %d s: %s%n",
                FIRST_PHASE.toSeconds(),
                MarkdownTable.number(timeline.perSecond(joined, joined + FIRST_PHASE.toSeconds()) / before));
        System.out.printf(
                Locale.ROOT,
                "join: %.1f times the throughput before %s; ratio in seconds 20 to 30: %s; failed %d%n",
                GOAL,
                reached.isPresent()
                        ? "first reached in the " + STEP_SECONDS + " s that end after " + reached.getAsInt() + " s"
                        : "not reached",
                MarkdownTable.number(timeline.perSecond(joined + 20, joined + 30) / before),
                failed);
    }
}
