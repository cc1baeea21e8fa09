package io.elastickv.benchmarks.elastic;

import static io.elastickv.benchmarks.elastic.ElasticSetup.TIMEOUT;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.UnavailableException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Measures how long a replica move takes in a cluster without load. The result is a reference for the moves that
 * compete with requests for CPU time.
 */
record IdleMove(ShardInfo shard, String from, String to) {

    /** Chooses a follower of a shard that has no slot in common with {@code hot}, and a node without that shard. */
    static Optional<IdleMove> choose(List<ShardInfo> shards, ShardInfo hot, List<String> nodes) {
        return shards.stream()
                .filter(shard -> shard.leader().isPresent())
                .filter(shard -> shard.slots().stream()
                        .noneMatch(own -> hot.slots().stream()
                                .anyMatch(loaded -> own.first() <= loaded.last() && loaded.first() <= own.last())))
                .flatMap(shard -> shard.replicas().stream()
                        .filter(from -> !shard.leader().orElseThrow().equals(from))
                        .flatMap(from -> nodes.stream()
                                .filter(to -> !shard.replicas().contains(to))
                                .map(to -> new IdleMove(shard, from, to))))
                .findFirst();
    }

    /** Switches automation off, moves one replica and returns a description of the result. */
    static String measure(ElasticProcesses cluster, ShardInfo hot) throws InterruptedException {
        ClusterView view = cluster.client().cluster();
        ClusterAdmin admin = cluster.client().admin();
        admin.setAutomation(Automation.OFF, TIMEOUT);
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        do {
            if (System.nanoTime() - deadlineNanos > 0) {
                return "not measured, because earlier placement operations are still running";
            }
            Thread.sleep(1_000);
        } while (view.operations().stream().anyMatch(OperationInfo::isRunning));
        IdleMove move = choose(view.shards(), hot, cluster.running()).orElse(null);
        if (move == null) {
            return "not measured, because no idle shard has a follower that can move";
        }
        long startNanos = System.nanoTime();
        try {
            admin.moveReplica(move.shard.id(), move.from, move.to, TIMEOUT);
        } catch (UnavailableException e) {
            return "did not complete: " + e.getMessage();
        }
        return String.format(
                Locale.ROOT,
                "took %.2f s (shard %d, %s to %s)",
                (System.nanoTime() - startNanos) / 1e9,
                move.shard.id(),
                move.from,
                move.to);
    }
}
