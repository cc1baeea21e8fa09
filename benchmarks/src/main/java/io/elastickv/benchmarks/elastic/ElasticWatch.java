package io.elastickv.benchmarks.elastic;

import io.elastickv.api.ClusterView;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.benchmarks.measure.ClosedLoop;
import java.time.Duration;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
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
            DoubleSummaryStatistics loads = view.loads(Duration.ofSeconds(1)).nodes().stream()
                    .mapToDouble(NodeLoadInfo::load)
                    .summaryStatistics();
            return loads.getSum() == 0 ? Double.POSITIVE_INFINITY : loads.getMax() / loads.getAverage();
        } catch (UnavailableException e) {
            return Double.POSITIVE_INFINITY;
        }
    }

    /** Describes the shards, the placement operations since the observation started, and the leaders. */
    String layout(List<String> nodes) {
        Map<String, Integer> led = new TreeMap<>();
        view.shards().forEach(shard -> shard.leader().ifPresent(leader -> led.merge(leader, 1, Integer::sum)));
        nodes.forEach(node -> led.putIfAbsent(node, 0));
        return view.shards().size() + " shards; shards led " + led + "; operations "
                + operations().size();
    }

    /** Measures throughput and latency for the given duration, and prints the result. */
    Phase measure(String name, Duration duration) throws InterruptedException {
        loop.takeLatencyMicros();
        long before = loop.succeeded();
        long beganNanos = System.nanoTime();
        Thread.sleep(duration.toMillis());
        long endedNanos = System.nanoTime();
        Phase phase = new Phase(
                name, (loop.succeeded() - before) * 1e9 / (endedNanos - beganNanos), loop.takeLatencyMicros());
        System.out.println(phase);
        return phase;
    }

    /** The throughput and latency of one phase of a benchmark. */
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
