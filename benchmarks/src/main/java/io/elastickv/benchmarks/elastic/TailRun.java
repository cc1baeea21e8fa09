package io.elastickv.benchmarks.elastic;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.benchmarks.measure.Baselines;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.OpenLoop;
import io.elastickv.benchmarks.measure.Workload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.HdrHistogram.Histogram;

/**
 * Measures the slowest puts of three nodes at a modest, fixed rate.
 *
 * @param perSecond the rate, or infinity for 30 % of the measured capacity
 * @param settling the time of load after each disturbance, which counts toward that disturbance
 */
record TailRun(ElasticSetup setup, int megabytes, double perSecond, Duration settling) {
    private static final int VALUE_BYTES = 1_000;
    private static final double SHARE_OF_CAPACITY = 0.3;

    /** Returns the number of failed operations. */
    long run(Path directory) throws IOException, InterruptedException {
        double rate;
        long failed;
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 3, setup)) {
            AsyncKeyValueStore store = cluster.client().asyncStore();
            long keys = megabytes * 1_000_000L / VALUE_BYTES;
            Bytes value = Workload.value(0, VALUE_BYTES);
            ClosedLoop.Operation put =
                    index -> store.put(Workload.key(Long.remainderUnsigned(Workload.mix(index), keys)), value);
            failed = ClosedLoop.complete(keys, setup.outstanding(), index -> store.put(Workload.key(index), value));

            ClosedLoop saturating = new ClosedLoop(put, setup.outstanding());
            ElasticWatch watch = new ElasticWatch(cluster.client().cluster(), saturating);
            Thread.sleep(setup.warming().toMillis());
            saturating.measure();
            double capacity = watch.measure("capacity", settling).perSecond();
            failed += saturating.stopAndCountFailed();
            rate = Double.isFinite(perSecond) ? perSecond : SHARE_OF_CAPACITY * capacity;

            OpenLoop loop = new OpenLoop(put, rate);
            Thread.sleep(settling.toMillis());
            measure("quiet", loop, rate, () -> {}, setup.window());
            Path backup = directory.resolve("backup");
            measure(
                    "backup",
                    loop,
                    rate,
                    () -> cluster.client().backups().exportTo(backup, Duration.ofMinutes(10)),
                    settling);
            for (String node : cluster.running()) {
                measure("restart of " + node, loop, rate, () -> cluster.restart(node), settling);
            }
            measure("join", loop, rate, cluster::add, settling.multipliedBy(3));
            failed += loop.stopAndCountFailed();
            System.out.println("tail: failed " + failed + "; " + new OperationSummary(watch.operations()).byKind());
        }
        print("floor", rate, Baselines.openLoopFloor(directory, rate, VALUE_BYTES, setup.window()));
        return failed;
    }

    private static void measure(String phase, OpenLoop loop, double rate, Runnable disturbance, Duration afterwards)
            throws InterruptedException {
        loop.takeLatencyMicros();
        disturbance.run();
        Thread.sleep(afterwards.toMillis());
        print(phase, rate, loop.takeLatencyMicros());
    }

    private static void print(String phase, double rate, Histogram micros) {
        System.out.println(new ElasticWatch.Phase(phase, rate, micros));
    }
}
