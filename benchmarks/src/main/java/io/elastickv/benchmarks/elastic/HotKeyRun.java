package io.elastickv.benchmarks.elastic;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.OperationInfo;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.embedded.LoadSpreading;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/**
 * Sends 90% of the operations, which are mostly reads, to one key. Splitting the key's shard would not help. The
 * cluster is expected to spread the key's reads across the shard's replicas instead (hot-key relief).
 */
final class HotKeyRun {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int KEYS = 20_000;

    private final LoadSpreading spreading;
    private final int outstanding;
    private final Duration window;
    private final int mostSeconds;

    HotKeyRun(LoadSpreading spreading, int outstanding, Duration window, int mostSeconds) {
        this.spreading = spreading;
        this.outstanding = outstanding;
        this.window = window;
        this.mostSeconds = mostSeconds;
    }

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 5, Map.of("spreadLoad", spreading.name()))) {
            ClusterView view = cluster.client().cluster();
            ClusterAdmin admin = cluster.client().admin();
            admin.setAutomation(Automation.OFF, TIMEOUT);
            Bytes[] keys = ElasticLoad.keysIn(slot -> true, KEYS);
            ElasticLoad load = new ElasticLoad(cluster.client(), keys, ElasticLoad.oneHot(KEYS, 0.9), 95);
            long failed = load.fill();
            ClosedLoop loop = new ClosedLoop(load::start, outstanding, Long.MAX_VALUE);
            Thread.sleep(5_000);
            loop.measure();
            ElasticWatch watch = new ElasticWatch(view, loop);
            ElasticWatch.Phase before = watch.measure("one key, before", window);
            admin.setAutomation(Automation.ALL, TIMEOUT);
            ElasticWatch reaction = new ElasticWatch(view, loop);
            double relieved = Double.NaN;
            while (reaction.seconds() < mostSeconds && Double.isNaN(relieved)) {
                Thread.sleep(50);
                boolean done = reaction.operations().stream()
                        .anyMatch(one -> one.kind() == OperationInfo.Kind.RELIEVE_KEY
                                && one.outcome() == OperationInfo.Outcome.DONE);
                if (done) {
                    relieved = reaction.seconds();
                }
            }
            Thread.sleep(4_000);
            boolean isRelieved = !Double.isNaN(relieved);
            ElasticWatch.Phase after =
                    reaction.measure(isRelieved ? "one key, relieved" : "one key, not relieved", window);
            failed += loop.stopAndCountFailed();
            long splits = reaction.operations().stream()
                    .filter(one -> one.kind() == OperationInfo.Kind.SPLIT_SHARD)
                    .count();
            System.out.printf(
                    Locale.ROOT,
                    "%s, %d splits, throughput %.2f times that before, failed %d%n",
                    isRelieved
                            ? String.format(Locale.ROOT, "relieved after %.1f s", relieved)
                            : "not relieved within " + mostSeconds + " s",
                    splits,
                    after.perSecond() / before.perSecond(),
                    failed);
            reaction.printReasonsForInaction();
            view.loads(TIMEOUT)
                    .nodes()
                    .forEach(node -> System.out.printf(
                            Locale.ROOT,
                            "  %s: %.0f reads/s, %.0f writes/s%n",
                            node.node(),
                            node.readsPerSecond(),
                            node.writesPerSecond()));
            return failed;
        }
    }
}
