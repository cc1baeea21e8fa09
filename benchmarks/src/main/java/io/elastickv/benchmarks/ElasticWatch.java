package io.elastickv.benchmarks;

import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterView;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.UnavailableException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;

/** Looks at a cluster under load, ten times a second, and says what becomes of it. Not thread-safe. */
final class ElasticWatch {

    private final ClusterView view;
    private final ClosedLoop loop;
    private final long startNanos = System.nanoTime();
    private final long firstOperation;

    /** Begins; operations that began before do not count. */
    ElasticWatch(ClusterView view, ClosedLoop loop) {
        this.view = view;
        this.loop = loop;
        this.firstOperation =
                view.operations().stream().mapToLong(OperationInfo::id).max().orElse(0) + 1;
    }

    /** Seconds since the beginning. */
    double seconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    /** The operations since the beginning. */
    List<OperationInfo> operations() {
        return view.operations().stream()
                .filter(operation -> operation.id() >= firstOperation)
                .toList();
    }

    /** Prints why load was left where it is, if there was no operation since the beginning. */
    void sayWhyNothingWasDone() {
        if (operations().isEmpty()) {
            view.plan(Duration.ofSeconds(30))
                    .notDone()
                    .forEach(not -> System.out.println("  nothing done for " + not.subject() + ": " + not.reason()));
        }
    }

    /** How many times the mean the most loaded node carries; infinite if that is not known. */
    double hottest() {
        try {
            ClusterLoads loads = view.loads(Duration.ofSeconds(1));
            double most = 0;
            double sum = 0;
            for (NodeLoadInfo node : loads.nodes()) {
                most = Math.max(most, node.load());
                sum += node.load();
            }
            return sum == 0 ? Double.POSITIVE_INFINITY : most * loads.nodes().size() / sum;
        } catch (UnavailableException e) {
            return Double.POSITIVE_INFINITY;
        }
    }

    /** How many shards each node leads. */
    Map<String, Integer> leaders() {
        Map<String, Integer> leaders = new HashMap<>();
        for (ShardInfo shard : view.shards()) {
            shard.leader().ifPresent(leader -> leaders.merge(leader, 1, Integer::sum));
        }
        return leaders;
    }

    /**
     * What each node serves as a leader, in terms of the mean, over as many seconds: in a single one, processes that
     * share processors get uneven parts of them.
     */
    String leading(int seconds) throws InterruptedException {
        Map<String, Double> served = new TreeMap<>();
        for (int i = 0; i < seconds; i++) {
            Thread.sleep(1_000);
            try {
                add(served, view.loads(Duration.ofSeconds(1)).nodes());
            } catch (UnavailableException e) {
                return "unknown: " + e.getMessage();
            }
        }
        double mean = served.values().stream().mapToDouble(Double::doubleValue).sum() / served.size();
        return served.entrySet().stream()
                .map(node -> String.format(Locale.ROOT, "%s %.2f", node.getKey(), node.getValue() / mean))
                .collect(Collectors.joining(", "));
    }

    /** Adds what these serve now; one that has left is still known for a moment, and does not count any more. */
    static void add(Map<String, Double> served, List<NodeLoadInfo> nodes) {
        nodes.forEach(node -> served.merge(node.node(), node.opsPerSecond(), Double::sum));
        served.keySet().retainAll(nodes.stream().map(NodeLoadInfo::node).toList());
    }

    /** Throughput and latencies for a while. */
    Phase measure(String name, Duration duration) throws InterruptedException {
        loop.takeLatencyMicros();
        long before = loop.succeeded();
        long beganNanos = System.nanoTime();
        Thread.sleep(duration.toMillis());
        Phase phase = new Phase(
                name, (loop.succeeded() - before) * 1e9 / (System.nanoTime() - beganNanos), loop.takeLatencyMicros());
        System.out.println(phase);
        return phase;
    }

    /** What was measured. */
    record Phase(String name, double perSecond, Histogram micros) {
        double millis(double percentile) {
            return micros.getValueAtPercentile(percentile) / 1e3;
        }

        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%-28s %8.0f/s  p50 %6.2f  p99 %6.2f  p99.9 %6.2f  longest %7.1f ms",
                    name,
                    perSecond,
                    millis(50),
                    millis(99),
                    millis(99.9),
                    micros.getMaxValue() / 1e3);
        }
    }
}
