package io.elastickv.cli.internal;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ShardInfo;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Drains a member, and reports how many replicas and leaderships the member still has. */
@Command(
        name = "drain",
        description = "Moves all leaderships and then all replicas off a member, and waits until the member can"
                + " be stopped.")
final class DrainCommand extends WaitingCommand {

    @Parameters(index = "0", paramLabel = "NODE")
    private String node = "";

    @Option(
            names = "--cancel",
            description = "Cancels a drain that is in progress, so that the member stays in the cluster.")
    private boolean cancel;

    @Override
    public Integer call() throws InterruptedException {
        if (cancel) {
            session().admin().cancelDrain(node, maxWait());
            return succeed(Json.of("node", node).and("drained", false), "node " + node + " stays");
        }
        ClusterAdmin admin = session().admin();
        ClusterView cluster = session().node().cluster();
        ProgressLines progress = session().progress();
        report(cluster, progress);
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try {
            Future<?> _ =
                    timer.scheduleWithFixedDelay(() -> report(cluster, progress), 500, 500, TimeUnit.MILLISECONDS);
            admin.drainNode(node, maxWait());
        } finally {
            // Wait for the progress timer to stop, so that no progress line is printed after the result.
            timer.shutdown();
            timer.awaitTermination(1, TimeUnit.MINUTES);
        }
        return succeed(
                Json.of("node", node).and("drained", true),
                "node " + node + " has no replica any more and may be stopped");
    }

    private void report(ClusterView cluster, ProgressLines progress) {
        List<ShardInfo> shards = cluster.shards().stream()
                .filter(shard -> shard.replicas().contains(node))
                .toList();
        long leaderships = shards.stream()
                .filter(shard -> shard.leader().equals(Optional.of(node)))
                .count();
        if (!shards.isEmpty()) {
            progress.report("node " + node, "replicas left: " + shards.size() + ", leaderships left: " + leaderships);
        }
    }
}
