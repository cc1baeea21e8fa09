package io.elastickv.benchmarks.elastic;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.benchmarks.measure.ClosedLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Measures how long requests pause during each kind of placement operation: a leadership transfer, a replica move, a
 * split or a merge. The placement operations run one at a time, so that they do not affect each other. They run
 * repeatedly, so that code that runs for the first time does not distort the result. The request load leaves spare CPU
 * capacity.
 */
final class PauseRun {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int KEYS = 100_000;

    private final int outstanding;
    private final double mostPerSecond;
    private final Duration warming;
    private final int rounds;

    PauseRun(int outstanding, double mostPerSecond, Duration warming, int rounds) {
        this.outstanding = outstanding;
        this.mostPerSecond = mostPerSecond;
        this.warming = warming;
        this.rounds = rounds;
    }

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 4, Map.of())) {
            ClusterView view = cluster.client().cluster();
            ClusterAdmin admin = cluster.client().admin();
            admin.setAutomation(Automation.OFF, TIMEOUT);
            Bytes[] keys = ElasticLoad.keysIn(slot -> true, KEYS);
            ElasticLoad load = new ElasticLoad(cluster.client(), keys, ElasticLoad.uniform(KEYS), 50);
            long failed = load.fill();
            ClosedLoop loop = new ClosedLoop(load::start, outstanding, Long.MAX_VALUE, mostPerSecond);
            Thread.sleep(warming.toMillis());
            loop.measure();
            Map<String, Pauses> pausesByAction = new LinkedHashMap<>();
            for (int round = 0; round < rounds; round++) {
                int shard = view.shards().get(round % view.shards().size()).id();
                watch(pausesByAction, loop, "leadership handed over", () -> handOver(view, admin, shard));
                watch(pausesByAction, loop, "follower moved", () -> move(view, admin, shard, false));
                watch(pausesByAction, loop, "leader moved", () -> move(view, admin, shard, true));
                watch(pausesByAction, loop, "split", () -> split(view, admin, shard));
                watch(pausesByAction, loop, "merge", () -> admin.mergeShards(shard, TIMEOUT));
            }
            pausesByAction.forEach((name, pauses) -> System.out.println(name + ": " + pauses.summary()));
            return failed + loop.stopAndCountFailed();
        }
    }

    private static void watch(Map<String, Pauses> pausesByAction, ClosedLoop loop, String name, Pauses.Action action)
            throws InterruptedException {
        System.out.println(name + ": "
                + pausesByAction.computeIfAbsent(name, any -> new Pauses(loop)).during(action));
    }

    private static ShardInfo shard(ClusterView view, int id) {
        return view.shards().stream()
                .filter(shard -> shard.id() == id)
                .findFirst()
                .orElseThrow();
    }

    private static String leader(ShardInfo shard) {
        return shard.leader().orElseThrow(() -> new IllegalStateException("shard " + shard.id() + " has no leader"));
    }

    private static String follower(ShardInfo shard) {
        String leader = leader(shard);
        return shard.replicas().stream()
                .filter(node -> !node.equals(leader))
                .findFirst()
                .orElseThrow();
    }

    private static void handOver(ClusterView view, ClusterAdmin admin, int id) {
        admin.transferLeadership(id, follower(shard(view, id)), TIMEOUT);
    }

    private static void move(ClusterView view, ClusterAdmin admin, int id, boolean leads) {
        ShardInfo shard = shard(view, id);
        String to = view.nodes().stream()
                .filter(node -> node.member() && !shard.replicas().contains(node.name()))
                .findFirst()
                .orElseThrow()
                .name();
        admin.moveReplica(id, leads ? leader(shard) : follower(shard), to, TIMEOUT);
    }

    private static void split(ClusterView view, ClusterAdmin admin, int id) {
        SlotRange slots = shard(view, id).slots().get(0);
        admin.splitShard(id, slots.first() + slots.size() / 2, TIMEOUT);
    }
}
