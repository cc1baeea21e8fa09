package io.elastickv.benchmarks.elastic;

import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterView;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.benchmarks.measure.ClosedLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;

/**
 * Observes a cluster under load and reports its placement operations, load distribution, throughput and latency. Not
 * thread-safe.
 */
final class ElasticWatch {

    private final ClusterView view;
    private final ClosedLoop loop;
    private final long startNanos = System.nanoTime();
    private final long firstOperation;

    /** Starts observing. Placement operations that began earlier are ignored. */
    ElasticWatch(ClusterView view, ClosedLoop loop) {
        this.view = view;
        this.loop = loop;
        this.firstOperation =
                view.operations().stream().mapToLong(OperationInfo::id).max().orElse(0) + 1;
    }

    /** Returns the seconds since the observation started. */
    double seconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    /** Returns the placement operations since the observation started. */
    List<OperationInfo> operations() {
        return view.operations().stream()
                .filter(operation -> operation.id() >= firstOperation)
                .toList();
    }

    /** If no placement operation has started during the observation, prints the planner's reasons for not acting. */
    void printReasonsForInaction() {
        if (operations().isEmpty()) {
            view.plan(Duration.ofSeconds(30))
                    .notDone()
                    .forEach(not -> System.out.println("  nothing done for " + not.subject() + ": " + not.reason()));
        }
    }

    /** Returns the load of the busiest node as a multiple of the mean, or infinity if the loads are unknown. */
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

    /** Returns the number of shards that each node leads. */
    Map<String, Integer> leaders() {
        Map<String, Integer> leaders = new HashMap<>();
        for (ShardInfo shard : view.shards()) {
            shard.leader().ifPresent(leader -> leaders.merge(leader, 1, Integer::sum));
        }
        return leaders;
    }

    /** Describes the shards, the placement operations since the observation started, and the leaders. */
    String layout(List<String> nodes) {
        Map<String, Integer> led = new TreeMap<>(leaders());
        nodes.forEach(node -> led.putIfAbsent(node, 0));
        return view.shards().size() + " shards; shards led " + led + "; operations "
                + operations().size();
    }

    /**
     * Samples the load once per second for {@code seconds} seconds. Returns a text that gives the load that each node
     * serves as a leader, as a multiple of the mean of all nodes. One sample would be misleading, because the nodes
     * share processors, and some get more CPU time than others within a single second.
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

    /**
     * Adds each node's current operations per second to that node's sum in {@code served}, and drops the sums of nodes
     * that are not in {@code nodes}. A node that has left the cluster may still appear in the first samples and must
     * not count.
     */
    static void add(Map<String, Double> served, List<NodeLoadInfo> nodes) {
        nodes.forEach(node -> served.merge(node.node(), node.opsPerSecond(), Double::sum));
        served.keySet().retainAll(nodes.stream().map(NodeLoadInfo::node).toList());
    }

    /** Measures throughput and latency for the given duration, and prints the result. */
    Phase measure(String name, Duration duration) throws InterruptedException {
        loop.takeLatencyMicros();
        long before = loop.succeeded();
        long beganNanos = System.nanoTime();
        Thread.sleep(duration.toMillis());
        long endedNanos = System.nanoTime();
        Phase phase = new Phase(
                name,
                (loop.succeeded() - before) * 1e9 / (endedNanos - beganNanos),
                loop.takeLatencyMicros(),
                SpeedProbe.meanSpeed(beganNanos, endedNanos));
        System.out.println(phase);
        return phase;
    }

    /**
     * The throughput and latency of one phase of a benchmark.
     *
     * @param speed the mean processor speed according to the {@link SpeedProbe}, or NaN if the speed was not measured
     */
    record Phase(String name, double perSecond, Histogram micros, double speed) {
        Phase(String name, double perSecond, Histogram micros) {
            this(name, perSecond, micros, Double.NaN);
        }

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
