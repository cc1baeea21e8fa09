package io.elastickv.benchmarks;

import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.measure.ProcessUsage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;

/** Measures the CPU usage of an idle cluster. */
record IdleRun(Duration warmup, Duration window, int rounds) {

    void run(BenchmarkCluster.Settings settings, Path directory) throws InterruptedException {
        try (BenchmarkCluster cluster = new BenchmarkCluster(settings, directory)) {
            Thread.sleep(warmup.toMillis());
            for (int round = 0; round < rounds; round++) {
                long before = ProcessUsage.cpuNanos();
                Thread.sleep(window.toMillis());
                double percent = 100.0 * (ProcessUsage.cpuNanos() - before) / window.toNanos();
                System.out.printf(
                        Locale.ROOT, "idle: %.1f %% of a processor for each node%n", percent / cluster.size());
            }
        }
    }
}
