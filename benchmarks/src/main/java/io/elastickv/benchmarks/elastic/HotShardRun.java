package io.elastickv.benchmarks.elastic;

import static io.elastickv.benchmarks.elastic.ElasticSetup.TIMEOUT;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.benchmarks.measure.ClosedLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.LongToIntFunction;

/**
 * Sends all load to the slots of one shard in a cluster of five processes, and measures how and when the cluster
 * reacts.
 */
public final class HotShardRun {

    /** The key distributions to run. */
    public enum Keys {
        UNIFORM,
        ZIPF,
        BOTH
    }

    private static final int PRINTED_STALLS = 10;
    /**
     * The interval between queries of the nodes' loads. Shorter intervals would not help, because the loads change only
     * once per second. Each query also costs CPU time on the node that leads the catalog (the cluster's metadata).
     */
    private static final double LOAD_POLL_SECONDS = 0.5;

    private static final double GOAL = 1.3;
    /**
     * The time allowed for JIT compilation after rebalancing. A process that becomes a leader compiles code that it has
     * not run before. The compilation slows down all nodes, because the processes share the machine's processors.
     */
    private final Duration settling;

    private final ElasticSetup setup;
    private final int mostSeconds;
    private final double mostPerSecond;
    private final int keysCount;

    HotShardRun(ElasticSetup setup, double mostPerSecond, int mostSeconds, int keysCount, Duration settling) {
        this.settling = settling;
        this.setup = setup;
        this.mostPerSecond = mostPerSecond;
        this.mostSeconds = mostSeconds;
        this.keysCount = keysCount;
    }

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
        try (ElasticProcesses cluster = setup.start(directory, 5)) {
            ClusterView view = cluster.client().cluster();
            ClusterAdmin admin = cluster.client().admin();
            admin.setAutomation(Automation.OFF, TIMEOUT);
            setup.warm(cluster);
            ShardInfo hot = view.shards().get(0);
            Bytes[] keys = ElasticLoad.keysIn(hot::owns, keysCount);
            ElasticLoad load = new ElasticLoad(cluster.client(), keys, choice, 50);
            long failed = load.fill();
            setup.quota().limit(cluster.pids());
            System.out.printf(
                    Locale.ROOT,
                    "== %s: 5 processes, replication 3, half puts, half gets, %d outstanding, all in"
                            + " shard %d (%d slots)%n",
                    name,
                    outstanding,
                    hot.id(),
                    hot.slots().get(0).size());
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
            recorder.mark("automation on");
            cpu = new NodeCpu(cluster, loop);
            ElasticWatch reaction = new ElasticWatch(view, loop);
            loop.takeLatencyMicros();
            load.takeStalls();
            double detected = Double.NaN;
            double split = Double.NaN;
            double even = Double.NaN;
            double nextPoll = 0;
            while (reaction.seconds() < mostSeconds && Double.isNaN(even)) {
                Thread.sleep(50);
                List<OperationInfo> operations = reaction.operations();
                if (Double.isNaN(detected) && !operations.isEmpty()) {
                    detected = reaction.seconds();
                }
                boolean done = operations.stream()
                        .anyMatch(one -> one.kind() == OperationInfo.Kind.SPLIT_SHARD
                                && one.outcome() == OperationInfo.Outcome.DONE);
                if (Double.isNaN(split) && done) {
                    split = reaction.seconds();
                }
                if (reaction.seconds() >= nextPoll) {
                    nextPoll = reaction.seconds() + LOAD_POLL_SECONDS;
                    if (reaction.hottest() <= GOAL) {
                        even = reaction.seconds();
                    }
                }
            }
            ElasticWatch.Phase during = new ElasticWatch.Phase("during", Double.NaN, loop.takeLatencyMicros());
            cpu.print("during");
            printStalls(load.takeStalls());
            ElasticWatch.Phase after = reaction.measure("after", window);
            Thread.sleep(settling.toMillis());
            cpu = new NodeCpu(cluster, loop);
            ElasticWatch.Phase settled = reaction.measure("settled", window);
            cpu.print("settled");
            setup.plot().accept(recorder.finish("All load on one shard of five nodes, " + name + " keys"));
            failed += loop.stopAndCountFailed();
            System.out.printf(
                    Locale.ROOT,
                    "%s: first operation after %.1f s, first split done after %.1f s, hottest node at"
                            + " most %.1f times the"
                            + " mean after %.1f s (now %.2f)%n",
                    name,
                    detected,
                    split,
                    GOAL,
                    even,
                    reaction.hottest());
            System.out.printf(
                    Locale.ROOT,
                    "%s: throughput %.2f times that before, %.2f once settled; longest operation before"
                            + " %.1f, during %.1f,"
                            + " after %.1f, settled %.1f ms; failed %d; leaders %s; %d shards; operations %d%n",
                    name,
                    after.perSecond() / before.perSecond(),
                    settled.perSecond() / before.perSecond(),
                    before.micros().getMaxValue() / 1e3,
                    during.micros().getMaxValue() / 1e3,
                    after.micros().getMaxValue() / 1e3,
                    settled.micros().getMaxValue() / 1e3,
                    failed,
                    reaction.leaders(),
                    view.shards().size(),
                    reaction.operations().size());
            System.out.printf(
                    Locale.ROOT,
                    "%s: processor speed %.2f times that before, %.2f once settled%n",
                    name,
                    after.speed() / before.speed(),
                    settled.speed() / before.speed());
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

    private static void printStalls(List<ElasticLoad.Stall> stalls) {
        System.out.printf("%d times in which operations took longer than 100 ms%n", stalls.size());
        stalls.stream()
                .sorted(Comparator.comparingLong(ElasticLoad.Stall::millis).reversed())
                .limit(PRINTED_STALLS)
                .sorted(Comparator.comparing(ElasticLoad.Stall::began))
                .forEach(stall -> System.out.println("  " + stall));
    }
}
