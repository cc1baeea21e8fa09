package io.elastickv.benchmarks;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.LoadSpreading;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongToIntFunction;

/**
 * Sends all load to the slots of one shard in a cluster of five processes, and measures how and when the cluster
 * reacts.
 */
final class HotShardRun {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int KEYS = 20_000;
    private static final double GOAL = 1.3;
    /**
     * The time allowed for JIT compilation after rebalancing. A process that becomes a leader compiles code that it has
     * not run before. The compilation slows down all nodes, because the processes share the machine's processors.
     */
    private static final Duration SETTLING = Duration.ofSeconds(30);

    private final LoadSpreading spreading;
    private final CpuQuota quota;
    private final int outstanding;
    private final Duration window;
    private final int mostSeconds;
    private final double mostPerSecond;
    private final Duration warming;

    HotShardRun(
            LoadSpreading spreading,
            CpuQuota quota,
            int outstanding,
            double mostPerSecond,
            Duration warming,
            Duration window,
            int mostSeconds) {
        this.spreading = spreading;
        this.quota = quota;
        this.outstanding = outstanding;
        this.mostPerSecond = mostPerSecond;
        this.warming = warming;
        this.window = window;
        this.mostSeconds = mostSeconds;
    }

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        return run(directory.resolve("uniform"), "uniform", ElasticLoad.uniform(KEYS))
                + run(directory.resolve("zipf"), "zipf 0.99", ElasticLoad.zipf(KEYS, 0.99));
    }

    /**
     * Sends load to all shards, so that every node JIT-compiles the code that a leader runs. This matches production,
     * where a hot spot hits nodes that have been leaders for a long time.
     */
    private void warm(ElasticProcesses cluster) throws InterruptedException {
        ElasticLoad load = new ElasticLoad(
                cluster.client(), ElasticLoad.keysIn(slot -> true, KEYS), ElasticLoad.uniform(KEYS), 50);
        ClosedLoop loop = new ClosedLoop(load::start, outstanding, Long.MAX_VALUE);
        Thread.sleep(warming.toMillis());
        if (loop.stopAndCountFailed() > 0) {
            throw new IllegalStateException("operations failed before anything was measured: " + loop.failures());
        }
    }

    private long run(Path directory, String name, LongToIntFunction choice) throws InterruptedException {
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 5, Map.of("spreadLoad", spreading.name()))) {
            ClusterView view = cluster.client().cluster();
            ClusterAdmin admin = cluster.client().admin();
            admin.setAutomation(Automation.OFF, TIMEOUT);
            warm(cluster);
            ShardInfo hot = view.shards().get(0);
            Bytes[] keys = ElasticLoad.keysIn(hot::owns, KEYS);
            ElasticLoad load = new ElasticLoad(cluster.client(), keys, choice, 50);
            long failed = load.fill();
            quota.limit(cluster.pids());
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
            ElasticWatch.Phase before = watch.measure("before", window);
            System.out.printf(Locale.ROOT, "hottest node before: %.2f of the mean%n", watch.hottest());
            admin.setAutomation(Automation.ALL, TIMEOUT);
            ElasticWatch reaction = new ElasticWatch(view, loop);
            loop.takeLatencyMicros();
            load.takeStalls();
            double detected = Double.NaN;
            double split = Double.NaN;
            double even = Double.NaN;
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
                if (reaction.hottest() <= GOAL) {
                    even = reaction.seconds();
                }
            }
            ElasticWatch.Phase during = new ElasticWatch.Phase("during", Double.NaN, loop.takeLatencyMicros());
            List<String> stalls = load.takeStalls();
            System.out.printf("%d times in which operations took longer than 100 ms%n", stalls.size());
            stalls.forEach(stall -> System.out.println("  " + stall));
            ElasticWatch.Phase after = reaction.measure("after", window);
            Thread.sleep(SETTLING.toMillis());
            ElasticWatch.Phase settled = reaction.measure("settled", window);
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
            reaction.printReasonsForInaction();
            reaction.operations()
                    .forEach(one -> System.out.println("  " + one.started() + " "
                            + one.ended()
                                    .map(end ->
                                            Duration.between(one.started(), end).toMillis() + " ms ")
                                    .orElse("")
                            + one.kind() + " " + one.what() + " [" + one.by() + "] "
                            + one.outcome() + (one.note().isEmpty() ? "" : ": " + one.note())));
            return failed;
        }
    }
}
