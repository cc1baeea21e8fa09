package io.elastickv.benchmarks;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.measure.Baselines;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.ProcessUsage;
import io.elastickv.benchmarks.measure.Workload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Measures the throughput and latency of puts and gets at several levels of concurrency. Also reports each node's rate
 * of log syncs and the number of writes per sync. For comparison, the run first measures a synced append and a loopback
 * round trip on this machine.
 *
 * @param kinds the operations to measure
 * @param outstanding the numbers of in-flight operations to measure with
 * @param vias the ways of choosing the node that receives a request
 * @param warmup the warm-up time before each measurement
 * @param window the duration of each measurement
 * @param keyCount the number of distinct keys
 * @param valueBytes the size of each value
 */
record ThroughputRun(
        List<Kind> kinds,
        List<Integer> outstanding,
        List<Via> vias,
        Duration warmup,
        Duration window,
        int keyCount,
        int valueBytes) {

    private static final Duration BASELINE = Duration.ofSeconds(2);
    private static final int FILL_OUTSTANDING = 256;
    private static final int VALUES = 256;

    /** The operation to measure. */
    enum Kind {
        PUT,
        GET
    }

    /** Selects the node that receives a request. */
    enum Via {
        /** The leader of the key's shard. */
        LEADER,
        /** A random node. */
        RANDOM
    }

    /** Runs all measurements, prints the results and returns the number of failed operations. */
    long run(BenchmarkCluster.Settings settings, Path directory) throws IOException, InterruptedException {
        long syncNanos = Baselines.appendAndSync(directory, BASELINE).getValueAtPercentile(50);
        long loopbackNanos = Baselines.pingPong(BASELINE).getValueAtPercentile(50);
        System.out.printf(
                Locale.ROOT,
                "baselines: append 100 B + fdatasync p50 %.0f us, loopback round trip of 100 B p50 %.0f us%n",
                syncNanos / 1e3,
                loopbackNanos / 1e3);
        Bytes[] keys = Workload.keys(keyCount);
        Bytes[] values = new Bytes[VALUES];
        Arrays.setAll(values, i -> Workload.value(i, valueBytes));
        try (BenchmarkCluster cluster = new BenchmarkCluster(settings, directory)) {
            long failed = fill(cluster, keys, values);
            System.out.println(
                    "op   via      outstanding     ops/s   p50 us   p99 us p99.9 us  CPU us/op  failed  fsyncs/s"
                            + " writes/fsync  of baseline");
            for (Kind kind : kinds) {
                for (Via via : vias) {
                    for (int count : outstanding) {
                        failed += measure(cluster, kind, via, count, keys, values, syncNanos + loopbackNanos);
                    }
                }
            }
            return failed;
        }
    }

    /** Writes each key once, so that gets find a value and puts overwrite a value. */
    private static long fill(BenchmarkCluster cluster, Bytes[] keys, Bytes[] values) throws InterruptedException {
        AsyncKeyValueStore store = cluster.stores().get(0);
        return ClosedLoop.complete(
                keys.length, FILL_OUTSTANDING, i -> store.put(keys[(int) i], values[(int) (i % VALUES)]));
    }

    private long measure(
            BenchmarkCluster cluster, Kind kind, Via via, int count, Bytes[] keys, Bytes[] values, long baselineNanos)
            throws InterruptedException {
        int[] leaders = cluster.leaders(keys);
        List<AsyncKeyValueStore> stores = cluster.stores();
        ClosedLoop loop = new ClosedLoop(
                index -> {
                    long random = Workload.mix(index);
                    int key = (int) Long.remainderUnsigned(random, keys.length);
                    int position = via == Via.LEADER ? leaders[key] : (int) ((random >>> 32) % stores.size());
                    return start(stores.get(position), kind, keys[key], values[(int) (index % VALUES)]);
                },
                count);
        TimeUnit.NANOSECONDS.sleep(warmup.toNanos());
        loop.measure();
        long startNanos = System.nanoTime();
        long startCpu = ProcessUsage.cpuNanos();
        long startSyncs = cluster.logSyncs();
        long startCount = loop.succeeded() + loop.failed();
        TimeUnit.NANOSECONDS.sleep(window.toNanos());
        long operations = loop.succeeded() + loop.failed() - startCount;
        long cpuNanos = ProcessUsage.cpuNanos() - startCpu;
        // Every node logs every write, so all nodes have about the same number of syncs and of writes per sync.
        double syncs = (double) (cluster.logSyncs() - startSyncs) / cluster.size();
        long nanos = System.nanoTime() - startNanos;
        long failed = loop.stopAndCountFailed();
        Histogram micros = loop.takeLatencyMicros();
        boolean comparable = kind == Kind.PUT && count == 1;
        System.out.printf(
                Locale.ROOT,
                "%-4s %-8s %10d %9.0f %8d %8d %9d %10.1f %7d %9.0f %12.1f  %s%n",
                kind.name().toLowerCase(Locale.ROOT),
                via.name().toLowerCase(Locale.ROOT),
                count,
                operations * 1e9 / nanos,
                micros.getValueAtPercentile(50),
                micros.getValueAtPercentile(99),
                micros.getValueAtPercentile(99.9),
                operations == 0 ? Double.NaN : cpuNanos / 1e3 / operations,
                failed,
                syncs * 1e9 / nanos,
                kind == Kind.PUT && syncs > 0 ? operations / syncs : Double.NaN,
                comparable
                        ? String.format(Locale.ROOT, "%.1f x", micros.getValueAtPercentile(50) * 1e3 / baselineNanos)
                        : "");
        return failed;
    }

    private static CompletableFuture<?> start(AsyncKeyValueStore store, Kind kind, Bytes key, Bytes value) {
        if (kind == Kind.PUT) {
            return store.put(key, value);
        }
        return store.get(key)
                .thenApply(found -> found.orElseThrow(
                        () -> new IllegalStateException("a key that was written earlier is missing")));
    }
}
