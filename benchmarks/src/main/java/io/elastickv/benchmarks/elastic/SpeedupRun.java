package io.elastickv.benchmarks.elastic;

import io.elastickv.api.ClusterView;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.samples.TemporaryDirectory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures how the throughput of a uniform load grows with the number of nodes. Each round starts a new cluster of each
 * size, so that a slow period of the machine affects all sizes alike.
 *
 * @param sizes the numbers of nodes; the first size is the reference
 * @param proportional whether the number of operations in flight grows in proportion to the number of nodes
 * @param settling the time between applying the quota and the measurement
 */
record SpeedupRun(ElasticSetup setup, List<Integer> sizes, boolean proportional, Duration settling, int rounds) {

    private record Result(double perSecond, long failed, Timeline timeline) {}

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        List<Samples> rates = Stream.generate(Samples::new).limit(sizes.size()).toList();
        List<Samples> ratios = Stream.generate(Samples::new).limit(sizes.size()).toList();
        long failed = 0;
        for (int round = 0; round < rounds; round++) {
            double reference = Double.NaN;
            for (int i = 0; i < sizes.size(); i++) {
                Result result = measure(directory.resolve(round + "-" + i), sizes.get(i));
                reference = i == 0 ? result.perSecond() : reference;
                rates.get(i).add(result.perSecond());
                ratios.get(i).add(result.perSecond() / reference);
                failed += result.failed();
                if (round == rounds - 1) {
                    setup.plot().accept(result.timeline());
                }
            }
        }
        for (int i = 0; i < sizes.size(); i++) {
            System.out.printf(
                    "speedup: %d nodes, %d outstanding: %s/s, %s times the throughput of %d nodes%n",
                    sizes.get(i),
                    outstanding(sizes.get(i)),
                    rates.get(i),
                    ratios.get(i).format("%.2f"),
                    sizes.get(0));
        }
        System.out.println("speedup: failed " + failed);
        return failed;
    }

    private int outstanding(int nodes) {
        return proportional ? Math.max(1, setup.outstanding() * nodes / sizes.get(0)) : setup.outstanding();
    }

    private Result measure(Path directory, int nodes) throws InterruptedException {
        try (ElasticProcesses cluster = new ElasticProcesses(directory, nodes, setup)) {
            ClusterView view = cluster.client().cluster();
            ClosedLoop loop = ElasticSetup.uniformLoad(cluster, outstanding(nodes));
            ElasticWatch watch = new ElasticWatch(view, loop);
            TimelineRecorder recorder = new TimelineRecorder(view, loop);
            Thread.sleep(setup.warming().toMillis());
            setup.quota().limit(cluster.pids());
            recorder.mark("warm-up ends");
            Thread.sleep(settling.toMillis());
            loop.measure();
            recorder.mark("measurement starts");
            setup.quota().takeSaturation(cluster.pids());
            ElasticWatch.Phase phase = watch.measure(nodes + " nodes", setup.window());
            setup.quota().printSaturation(cluster.pids());
            Timeline timeline = recorder.finish(nodes + " nodes, " + outstanding(nodes) + " operations in flight");
            System.out.printf(
                    "  %s; %s%n", watch.layout(cluster.running()), new OperationSummary(watch.operations()).byKind());
            return new Result(phase.perSecond(), loop.stopAndCountFailed(), timeline);
        } finally {
            TemporaryDirectory.delete(directory);
        }
    }
}
