package io.elastickv.benchmarks.elastic;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ShardInfo;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Workload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** Measures how long writes wait while a shard with many entries is split under light load. */
final class SplitRun {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int PART = 32;

    private final int entries;
    private final double mostPerSecond;
    private final int rounds;
    private final Duration window;

    SplitRun(int entries, double mostPerSecond, int rounds, Duration window) {
        this.entries = entries;
        this.mostPerSecond = mostPerSecond;
        this.rounds = rounds;
        this.window = window;
    }

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 3, Map.of("shards", "1"))) {
            ClusterView view = cluster.client().cluster();
            ClusterAdmin admin = cluster.client().admin();
            admin.setAutomation(Automation.OFF, TIMEOUT);
            Bytes[] keys = Workload.keys(entries);
            ElasticLoad load = new ElasticLoad(cluster.client(), keys, ElasticLoad.uniform(entries), 0);
            long failed = load.fill();
            ClosedLoop loop = new ClosedLoop(load::start, 8, Long.MAX_VALUE, mostPerSecond);
            Thread.sleep(3_000);
            loop.measure();
            ElasticWatch watch = new ElasticWatch(view, loop);
            watch.measure("without splits", window);
            Pauses pauses = new Pauses(loop);
            for (int round = 0; round < rounds; round++) {
                ShardInfo largest = view.shards().get(0);
                int slots = largest.slots().get(0).size();
                // Split off only a small part, so that the same shard can be split again in the next round with nearly
                // as many entries.
                int first = largest.slots().get(0).first() + slots - slots / PART;
                String seen = pauses.during(() -> admin.splitShard(largest.id(), first, TIMEOUT));
                System.out.printf("split %d: %s%n", round + 1, seen);
            }
            System.out.println("splits: " + pauses.summary());
            watch.measure("after the splits", window);
            return failed + loop.stopAndCountFailed();
        }
    }
}
