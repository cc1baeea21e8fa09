package io.elastickv.benchmarks.elastic;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.OperationInfo.Kind;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.benchmarks.measure.ClosedLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Measures scaling under load. The cluster grows from three processes to five, drains two of them, adds another, and
 * then permanently loses one to SIGKILL.
 */
final class ScaleRun {

    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(3);
    private static final int KEYS = 100_000;
    private static final int SHARDS = 16;
    private static final int SLOTS = 16384;
    private static final int SERVING_SECONDS = 15;
    /**
     * The number of slots in each of the cluster's initial shards. This benchmark reports shard sizes as multiples of
     * this number. The load is uniform, so a shard's load and data are proportional to its number of slots.
     */
    private static final double SLOTS_OF_SHARD = (double) SLOTS / SHARDS;

    private final int outstanding;
    private final Duration window;

    private Map<Integer, ShardInfo> placed = Map.of();

    ScaleRun(int outstanding, Duration window) {
        this.outstanding = outstanding;
        this.window = window;
    }

    /** Runs the benchmark and returns the number of failed operations. */
    long run(Path directory) throws InterruptedException {
        Map<String, String> settings = Map.of("shards", "" + SHARDS, "replaceAfterMillis", "10000");
        try (ElasticProcesses cluster = new ElasticProcesses(directory, 3, settings)) {
            ClusterView view = cluster.client().cluster();
            ClusterAdmin admin = cluster.client().admin();
            Bytes[] keys = ElasticLoad.keysIn(slot -> true, KEYS);
            ElasticLoad load = new ElasticLoad(cluster.client(), keys, ElasticLoad.uniform(KEYS), 50);
            long failed = load.fill();
            ClosedLoop loop = new ClosedLoop(load::start, outstanding, Long.MAX_VALUE);
            Thread.sleep(5_000);
            loop.measure();
            ElasticWatch watch = new ElasticWatch(view, loop);
            ElasticWatch.Phase before = watch.measure("3 nodes", window);
            placed = placement(view);

            phase(view, loop, before, "3 to 5 nodes", 2.0 / 5 * SHARDS * 3, () -> {
                String one = cluster.add();
                String two = cluster.add();
                await(
                        view,
                        "even",
                        () -> even(view, 5)
                                && view.nodes().stream().anyMatch(n -> n.name().equals(one))
                                && view.nodes().stream().anyMatch(n -> n.name().equals(two)));
            });
            List<String> leaving = cluster.running().subList(3, 5);
            double held = leaving.stream().mapToDouble(this::held).sum();
            phase(view, loop, before, "5 to 3 nodes, drained", held, () -> {
                for (String name : leaving) {
                    admin.drainNode(name, WAIT_TIMEOUT);
                    cluster.close(name);
                }
                await(view, "even", () -> even(view, 3));
            });
            phase(view, loop, before, "3 to 4 nodes", 1.0 / 4 * SHARDS * 3, () -> {
                cluster.add();
                await(view, "even", () -> even(view, 4));
            });
            String victim = cluster.running().get(1);
            phase(view, loop, before, "one of 4 killed for good", held(victim), () -> {
                cluster.kill(victim);
                await(
                        view,
                        "replication 3 without " + victim,
                        () -> view.shards().stream()
                                .allMatch(shard -> shard.replicas().size() == 3
                                        && !shard.replicas().contains(victim)
                                        && shard.leader().isPresent()));
            });
            watch.measure("3 nodes again", window);
            failed += loop.stopAndCountFailed();
            System.out.printf("failed operations: %d%n", failed);
            return failed;
        }
    }

    private interface Action {
        void run() throws InterruptedException;
    }

    private void phase(
            ClusterView view, ClosedLoop loop, ElasticWatch.Phase before, String name, double least, Action action)
            throws InterruptedException {
        ElasticWatch watch = new ElasticWatch(view, loop);
        loop.takeLatencyMicros();
        long succeeded = loop.succeeded();
        long failedBefore = loop.failed();
        action.run();
        double seconds = watch.seconds();
        ElasticWatch.Phase during =
                new ElasticWatch.Phase(name, (loop.succeeded() - succeeded) / seconds, loop.takeLatencyMicros());
        System.out.println(during);
        double moved = 0;
        Map<Kind, Integer> kinds = new HashMap<>();
        for (OperationInfo operation : watch.operations()) {
            kinds.merge(operation.kind(), 1, Integer::sum);
            boolean moves = operation.kind() == Kind.ADD_REPLICA
                    || operation.kind() == Kind.MOVE_REPLICA
                    || operation.kind() == Kind.REPLACE_REPLICA;
            if (moves && operation.shard().isPresent()) {
                moved += size(view, operation.shard().getAsInt());
            }
        }
        System.out.printf(
                Locale.ROOT,
                "%s: %.1f s, %.1f replicas moved, %.2f of the least possible %.1f; p99 %.2f times,"
                        + " throughput %.2f times that"
                        + " before; failed %d; leaders %s; operations %s%n",
                name,
                seconds,
                moved,
                moved / least,
                least,
                during.millis(99) / before.millis(99),
                during.perSecond() / before.perSecond(),
                loop.failed() - failedBefore,
                watch.leaders(),
                kinds);
        await(view, "leaders within 10 % of even load", () -> isLedWithin(view, 0.1));
        double even = watch.seconds();
        Map<String, Double> led = led(view);
        System.out.printf(
                Locale.ROOT,
                "%s: after %.1f s each leads of the mean %s; served in %d s after that %s%n",
                name,
                even,
                led,
                SERVING_SECONDS,
                watch.leading(SERVING_SECONDS));
        placed = placement(view);
    }

    private static Map<Integer, ShardInfo> placement(ClusterView view) {
        return view.shards().stream().collect(Collectors.toMap(ShardInfo::id, Function.identity()));
    }

    private static double size(ShardInfo shard) {
        return shard.slots().stream().mapToInt(SlotRange::size).sum() / SLOTS_OF_SHARD;
    }

    /**
     * Returns a shard's size at the start of the phase, or its current size if the shard is new. Returns 0 for the
     * catalog.
     */
    private double size(ClusterView view, int id) {
        ShardInfo shard = placed.getOrDefault(id, placement(view).get(id));
        return shard == null ? 0 : size(shard);
    }

    /** Returns the total size of a node's replicas at the end of the previous phase, in units of an initial shard. */
    private double held(String node) {
        return placed.values().stream()
                .filter(shard -> shard.replicas().contains(node))
                .mapToDouble(ScaleRun::size)
                .sum();
    }

    /**
     * Returns, for each node, the total size of the shards that it leads, divided by the mean of that total over all
     * nodes.
     */
    private static Map<String, Double> led(ClusterView view) {
        Map<String, Double> led = new TreeMap<>();
        for (ShardInfo shard : view.shards()) {
            shard.replicas().forEach(node -> led.putIfAbsent(node, 0.0));
            shard.leader().ifPresent(leader -> led.merge(leader, size(shard), Double::sum));
        }
        led.replaceAll((node, shards) -> Math.round(100 * shards * led.size() / SHARDS) / 100.0);
        return led;
    }

    private static boolean isLedWithin(ClusterView view, double part) {
        return led(view).values().stream().allMatch(share -> Math.abs(share - 1) <= part);
    }

    /**
     * Returns whether replicas and leaders are spread over {@code nodes} nodes as evenly as moving whole shards allows.
     */
    private static boolean even(ClusterView view, int nodes) {
        Map<String, Double> leaders = new HashMap<>();
        Map<String, Double> replicas = new HashMap<>();
        List<ShardInfo> shards = view.shards();
        for (ShardInfo shard : shards) {
            shard.leader().ifPresent(leader -> leaders.merge(leader, size(shard), Double::sum));
            shard.replicas().forEach(node -> replicas.merge(node, size(shard), Double::sum));
            if (shard.replicas().size() != 3) {
                return false;
            }
        }
        double meanLeaders = (double) SHARDS / nodes;
        double meanReplicas = SHARDS * 3.0 / nodes;
        boolean quiet = view.operations().stream().noneMatch(OperationInfo::isRunning);
        return quiet
                && leaders.size() == nodes
                && replicas.size() == nodes
                && leaders.values().stream().allMatch(led -> Math.abs(led - meanLeaders) <= 1)
                && replicas.values().stream()
                        .allMatch(held -> Math.abs(held - meanReplicas) <= Math.max(2, 0.25 * meanReplicas));
    }

    private interface Condition {
        boolean holds();
    }

    private static void await(ClusterView view, String what, Condition condition) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + WAIT_TIMEOUT.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                System.out.println("NOT REACHED within " + WAIT_TIMEOUT + ": " + what);
                System.out.println(view.plan(Duration.ofSeconds(10)));
                view.loads(Duration.ofSeconds(10)).nodes().forEach(System.out::println);
                return;
            }
            Thread.sleep(50);
        }
    }
}
