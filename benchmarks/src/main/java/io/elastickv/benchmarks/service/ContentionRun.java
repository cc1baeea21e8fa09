package io.elastickv.benchmarks.service;

import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.cluster.OtherBuild;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.samples.TemporaryDirectory;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Measures transactions, locks, functions and watches under contention. Each part runs on a new cluster.
 *
 * @param other the build that runs the baselines of {@link Part#CROSS_SLOT} and {@link Part#PLAIN}, or null
 */
public record ContentionRun(
        Turns turns,
        int keyCount,
        int valueBytes,
        int outstanding,
        @Nullable OtherBuild other) {

    /** The parts of the benchmark. */
    public enum Part {
        TRANSFERS,
        LOCK,
        WAITERS,
        ONE_SLOT,
        CROSS_SLOT,
        QUEUE,
        BOUNDED,
        WATCH,
        PLAIN
    }

    /** Runs the given parts, or all parts if the list is empty, and returns the number of failed operations. */
    public long run(List<Part> parts, BenchmarkCluster.Settings settings, Path directory) throws InterruptedException {
        System.out.println("Each figure is the median of " + turns.rounds() + " rounds, followed by the range.");
        long failed = 0;
        for (Part part : parts.isEmpty() ? List.of(Part.values()) : parts) {
            Path data = directory.resolve(part.name());
            failed += part == Part.PLAIN ? plain(settings, data) : run(part, settings, data);
            TemporaryDirectory.delete(data);
        }
        System.out.println(failed + " calls or checks failed");
        return failed;
    }

    private long run(Part part, BenchmarkCluster.Settings settings, Path data) throws InterruptedException {
        try (BenchmarkCluster cluster = new BenchmarkCluster(settings, data.resolve("measured"));
                BenchmarkCluster baseline = part == Part.CROSS_SLOT && other != null
                        ? new BenchmarkCluster(settings.with(other), data.resolve("baseline"))
                        : null) {
            return switch (part) {
                case TRANSFERS -> new TransferRun(turns, cluster).run();
                case LOCK -> new LockRun(turns, cluster).grants();
                case WAITERS -> new LockRun(turns, cluster).idleWaiters();
                case ONE_SLOT -> new JobQueueRun(turns, cluster, valueBytes).withinSlot();
                case CROSS_SLOT -> new JobQueueRun(turns, cluster, valueBytes).acrossSlots(baseline);
                case QUEUE -> new WorkQueueRun(turns, cluster, keyCount, valueBytes).run();
                case BOUNDED -> new MapRun(turns, cluster, keyCount, valueBytes, outstanding).boundedInserts();
                case WATCH -> new WatchRun(turns, cluster, keyCount, valueBytes, outstanding).run();
                case PLAIN -> throw new IllegalArgumentException("the part 'plain' starts its own clusters");
            };
        }
    }

    private long plain(BenchmarkCluster.Settings settings, Path data) throws InterruptedException {
        if (other == null) {
            System.out.println("Plain puts and gets are not measured, because they need --against");
            return 0;
        }
        return new ComparisonRun(turns.withWarmupTimes(2), keyCount, valueBytes, outstanding)
                .run("of this build and the other", settings, settings.with(other), data);
    }
}
