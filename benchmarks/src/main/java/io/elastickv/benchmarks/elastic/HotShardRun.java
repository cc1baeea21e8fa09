package io.elastickv.benchmarks.elastic;

import static io.elastickv.benchmarks.elastic.ElasticSetup.TIMEOUT;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ShardInfo;
import io.elastickv.benchmarks.measure.ClosedLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.function.LongToIntFunction;

/**
 * Sends all load to the slots of one shard in a cluster of five processes, and measures how and when the cluster
 * reacts.
 *
 * @param mostSeconds the maximum time to wait until the load is even
 * @param settling the time allowed for JIT compilation after the rebalancing, because a process that becomes a leader
 *     runs code that it has not run before
 */
public record HotShardRun(ElasticSetup setup, double mostPerSecond, int mostSeconds, int keysCount, Duration settling) {

    /** The key distributions to run. */
    public enum Keys {
        UNIFORM,
        ZIPF,
        BOTH
    }

    /**
     * The interval between queries of the nodes' loads. Shorter intervals would not help, because the loads change only
     * once per second. Each query also costs CPU time on the node that leads the catalog (the cluster's metadata).
     */
    private static final long LOAD_POLL_MILLIS = 500;

    private static final double GOAL = 1.3;
    private static final int STEP_SECONDS = 2;

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory, Keys keys) throws InterruptedException {
        long failed = 0;
        if (keys != Keys.ZIPF) {
            failed += run(directory.resolve("uniform"), "uniform", ElasticLoad.uniform(keysCount));
        }
        if (keys != Keys.UNIFORM) {
            failed += run(directory.resolve("zipf"), "zipf 0.99", ElasticLoad.zipf(keysCount, 0.99));
        }
        return failed;
    }

    private long run(Path directory, String name, LongToIntFunction choice) throws InterruptedException {
        int outstanding = setup.outstanding();
        Duration window = setup.window();
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 5, setup)) {
            ClusterView view = cluster.client().cluster();
            ClusterAdmin admin = cluster.client().admin();
            admin.setAutomation(Automation.OFF, TIMEOUT);
            setup.warm(cluster);
            ShardInfo hot = view.shards().get(0);
            Bytes[] keys = ElasticLoad.keysIn(hot::owns, keysCount);
            ElasticLoad load = new ElasticLoad(cluster.client(), keys, choice);
            long failed = load.fill();
            setup.quota().limit(cluster.pids());
            System.out.printf("== %s: 5 nodes, %d in flight, all in shard %d%n", name, outstanding, hot.id());
            ClosedLoop loop = new ClosedLoop(load::start, outstanding, Long.MAX_VALUE, mostPerSecond);
            Thread.sleep(5_000); // Warm up.
            loop.measure();
            ElasticWatch watch = new ElasticWatch(view, loop);
            TimelineRecorder recorder = new TimelineRecorder(view, loop);
            NodeCpu cpu = new NodeCpu(cluster, loop);
            ElasticWatch.Phase before = watch.measure("before", window);
            cpu.print("before");
            System.out.printf(Locale.ROOT, "hottest node before: %.2f of the mean%n", watch.hottest());
            admin.setAutomation(Automation.ALL, TIMEOUT);
            double began = recorder.mark("automation on");
            cpu = new NodeCpu(cluster, loop);
            ElasticWatch reaction = new ElasticWatch(view, loop);
            loop.takeLatencyMicros();
            long succeeded = loop.succeeded();
            double even = secondsUntilEven(reaction);
            double during = (loop.succeeded() - succeeded) / reaction.seconds();
            double longestMicros = (double) loop.takeLatencyMicros().getMaxValue();
            cpu.print("during");
            reaction.measure("after", window);
            Thread.sleep(settling.toMillis());
            cpu = new NodeCpu(cluster, loop);
            ElasticWatch.Phase settled = reaction.measure("settled", window);
            cpu.print("settled");
            Timeline timeline = recorder.finish("All load on one shard of five nodes, " + name + " keys");
            setup.plot().accept(timeline);
            failed += loop.stopAndCountFailed();
            System.out.printf(Locale.ROOT, "busiest node within %.1f times the mean after %.1f s%n", GOAL, even);
            System.out.printf(
                    Locale.ROOT,
                    "relative to before: throughput until then %.2f, and in each %d s %s%n",
                    during / before.perSecond(),
                    STEP_SECONDS,
                    timeline.ratios(began, STEP_SECONDS, before.perSecond()));
            System.out.printf(
                    Locale.ROOT,
                    "relative to before: settled throughput %.2f, slowest request while rebalancing %.1f (%.0f ms)%n",
                    settled.perSecond() / before.perSecond(),
                    longestMicros / before.micros().getMaxValue(),
                    longestMicros / 1e3);
            System.out.printf("failed %d; %s%n", failed, reaction.layout(cluster.running()));
            OperationSummary summary = new OperationSummary(reaction.operations());
            System.out.printf(
                    "%s: by kind %s; %d on shards without load; %s%n",
                    name,
                    summary.byKind(),
                    summary.countOutside(recorder.shardsIn(hot.slots().get(0))),
                    summary.moves());
            reaction.printReasonsForInaction();
            summary.printEach();
            // The move comes last, so that the operations printed above do not include it.
            System.out.printf("%s: replica move without load %s%n", name, IdleMove.measure(cluster, hot));
            return failed;
        }
    }

    /** Waits until the load is even. Returns NaN if that does not happen in time. */
    private double secondsUntilEven(ElasticWatch reaction) throws InterruptedException {
        while (reaction.seconds() < mostSeconds) {
            Thread.sleep(LOAD_POLL_MILLIS);
            if (reaction.hottest() <= GOAL) {
                return reaction.seconds();
            }
        }
        return Double.NaN;
    }
}
