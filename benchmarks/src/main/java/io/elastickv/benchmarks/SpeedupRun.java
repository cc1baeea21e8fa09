package io.elastickv.benchmarks;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/**
 * Measures the speedup from doubling the number of nodes. The same uniform load runs alternately on the smaller and the
 * larger cluster.
 */
record SpeedupRun(int nodes, int outstanding, CpuQuota quota, Duration warming, Duration window, int rounds) {

    private static final int KEYS = 20_000;

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        Samples small = new Samples();
        Samples large = new Samples();
        long failed = 0;
        for (int round = 0; round < rounds; round++) {
            failed += measure(directory.resolve("small" + round), nodes, small);
            failed += measure(directory.resolve("large" + round), 2 * nodes, large);
        }
        System.out.printf(
                Locale.ROOT,
                "%d outstanding: %d nodes %s/s, %d nodes %s/s: %.2f times; failed %d%n",
                outstanding,
                nodes,
                small,
                2 * nodes,
                large,
                large.median() / small.median(),
                failed);
        return failed;
    }

    private long measure(Path directory, int count, Samples rates) throws InterruptedException {
        try (ElasticProcesses cluster = new ElasticProcesses(directory, count, Map.of())) {
            ElasticLoad load = new ElasticLoad(cluster.client(), Workload.keys(KEYS), ElasticLoad.uniform(KEYS), 50);
            ClosedLoop loop = new ClosedLoop(load::start, outstanding, Long.MAX_VALUE);
            Thread.sleep(warming.toMillis());
            quota.limit(cluster.pids());
            Thread.sleep(window.toMillis() / 2);
            loop.measure();
            rates.add(new ElasticWatch(cluster.client().cluster(), loop)
                    .measure(count + " nodes", window)
                    .perSecond());
            return loop.stopAndCountFailed();
        }
    }
}
