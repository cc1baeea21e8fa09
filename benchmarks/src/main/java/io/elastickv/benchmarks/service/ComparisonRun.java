package io.elastickv.benchmarks.service;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Workload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Compares the put and get throughput of two clusters by measuring them alternately. Requests are spread over all
 * nodes, so most requests also cross the network.
 */
public record ComparisonRun(Turns turns, int keyCount, int valueBytes, int outstanding) {
    private static final Duration ADMIN_TIMEOUT = Duration.ofMinutes(1);

    /** Runs the comparison and returns the number of failed operations. */
    public long run(String what, BenchmarkCluster.Settings measured, BenchmarkCluster.Settings baseline, Path directory)
            throws InterruptedException {
        Bytes[] keys = Workload.keys(keyCount);
        Bytes value = Workload.value(0, valueBytes);
        try (BenchmarkCluster one = new BenchmarkCluster(measured, directory.resolve("measured"));
                BenchmarkCluster other = new BenchmarkCluster(baseline, directory.resolve("baseline"))) {
            // Automation is switched off because the load saturates the nodes. A saturated cluster could split shards,
            // and the two clusters would then have different shards.
            one.node(0).admin().setAutomation(Automation.OFF, ADMIN_TIMEOUT);
            other.node(0).admin().setAutomation(Automation.OFF, ADMIN_TIMEOUT);
            Call put = (store, key) -> store.put(key, value);
            Call get = AsyncKeyValueStore::get;
            return turns.compare("puts " + what, () -> load(one, keys, put), () -> load(other, keys, put))
                    + turns.compare("gets " + what, () -> load(one, keys, get), () -> load(other, keys, get));
        }
    }

    private interface Call {
        CompletableFuture<?> start(AsyncKeyValueStore store, Bytes key);
    }

    private ClosedLoop load(BenchmarkCluster cluster, Bytes[] keys, Call call) {
        return new ClosedLoop(
                index -> call.start(cluster.node(index).asyncStore(), Workload.pick(keys, index)), outstanding);
    }
}
