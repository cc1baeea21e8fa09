package io.elastickv.embedded.it.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.RegisterLoad;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.history.LinearizabilityChecker;
import io.elastickv.embedded.history.Verdict;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Performs valid operator actions one at a time, in random order and under load. Nodes join, leave and restart. Shards
 * are split, merged and moved, and the replication factor changes. Each action must finish in time, regardless of the
 * earlier actions.
 */
@Tag("soak")
@SuppressWarnings("deprecation") // Uses the API of release 0.0.1 on purpose.
final class OperatorIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int INITIAL = 3;
    private static final int MOST_NODES = 6;
    private static final int MOST_SHARDS = 8;

    private interface Deed {
        String by(ClusterView view);
    }

    @TempDir
    private Path directory;

    private final long seed = Long.getLong("elastickv.operator.seed", System.nanoTime());
    private final SplittableRandom random = new SplittableRandom(seed);
    private final Map<String, ElastickvNode> nodes = new ConcurrentSkipListMap<>();
    private final Map<String, Integer> ports = new TreeMap<>();
    private int named;

    private Elastickv builder(String name) {
        return Elastickv.builder()
                .name(name)
                .address("127.0.0.1", ports.get(name))
                .storage(StorageEngine.HEAP)
                .shards(4)
                .electionTimeout(Duration.ofMillis(500))
                .dataDirectory(directory.resolve(name));
    }

    private static String addressOf(int port) {
        return "127.0.0.1:" + port;
    }

    private void form() {
        List<String> seeds = new ArrayList<>();
        for (int port : FreePorts.choose(INITIAL)) {
            ports.put("n" + ++named, port);
            seeds.add(addressOf(port));
        }
        ports.keySet()
                .forEach(name -> nodes.put(name, builder(name).seeds(seeds).start()));
        nodes.values().forEach(node -> node.awaitReady(PATIENCE));
    }

    private <T> T anyOf(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }

    private static void await(String what, BooleanSupplier condition) {
        Awaitility.await(what)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(20))
                .until(condition::getAsBoolean);
    }

    private String join(ClusterView view) {
        String name = "n" + ++named;
        ports.put(name, FreePorts.choose(1).get(0));
        String through = anyOf(List.copyOf(nodes.keySet()));
        ElastickvNode node = builder(name).join(addressOf(ports.get(through))).start();
        node.awaitReady(PATIENCE);
        nodes.put(name, node);
        await(
                name + " is active",
                () -> view.nodes().stream()
                        .anyMatch(info -> info.name().equals(name) && info.lifecycle() == NodeInfo.Lifecycle.ACTIVE));
        return "join " + name + " through " + through;
    }

    private String drain(ClusterView view) {
        String name = anyOf(List.copyOf(nodes.keySet()));
        view.drainNode(name, PATIENCE);
        nodes.remove(name).close();
        return "drain " + name;
    }

    private String restart(ClusterView view) {
        String name = anyOf(List.copyOf(nodes.keySet()));
        nodes.remove(name).close();
        ElastickvNode node = builder(name).join(addresses()).start();
        node.awaitReady(PATIENCE);
        nodes.put(name, node);
        return "restart " + name;
    }

    private List<String> addresses() {
        return nodes.keySet().stream().map(name -> addressOf(ports.get(name))).toList();
    }

    private String split(ClusterView view) {
        ShardInfo shard = anyOf(view.shards().stream()
                .filter(one -> one.slots().get(0).size() > 1)
                .toList());
        int first = shard.slots().get(0).first()
                + 1
                + random.nextInt(shard.slots().get(0).size() - 1);
        return "split " + shard.id() + " at " + first + ": " + view.splitShard(shard.id(), first, PATIENCE);
    }

    private String merge(ClusterView view) {
        int left = view.shards().get(random.nextInt(view.shards().size() - 1)).id();
        view.mergeShards(left, PATIENCE);
        return "merge " + left;
    }

    private String move(ClusterView view) {
        ShardInfo shard = anyOf(view.shards());
        List<String> free = new ArrayList<>(nodes.keySet());
        free.removeAll(shard.replicas());
        if (free.isEmpty()) {
            return "move nothing";
        }
        String from = anyOf(shard.replicas());
        String to = anyOf(free);
        view.moveReplica(shard.id(), from, to, PATIENCE);
        return "move " + shard.id() + " from " + from + " to " + to;
    }

    private String transfer(ClusterView view) {
        ShardInfo shard = anyOf(view.shards());
        String to = anyOf(shard.replicas());
        view.transferLeadership(shard.id(), to, PATIENCE);
        return "transfer " + shard.id() + " to " + to;
    }

    private String replicate(ClusterView view) {
        int factor = 2 + random.nextInt(Math.min(4, nodes.size()) - 1);
        view.setReplicationFactor(factor, PATIENCE);
        await(
                factor + " replicas",
                () -> view.shards().stream().allMatch(shard -> shard.replicas().size() == factor));
        return "replication factor " + factor;
    }

    private Deed choose(ClusterView view) {
        List<Deed> possible = new ArrayList<>(List.of(this::restart, this::move, this::transfer, this::replicate));
        if (nodes.size() < MOST_NODES) {
            possible.add(this::join);
        }
        if (nodes.size() > Math.max(INITIAL, view.replicationFactor())) {
            possible.add(this::drain);
        }
        if (view.shards().size() < MOST_SHARDS) {
            possible.add(this::split);
        }
        if (view.shards().size() > 2) {
            possible.add(this::merge);
        }
        return anyOf(possible);
    }

    /**
     * Performs an operator action, and retries if the action is rejected. Rejections are expected, because the cluster
     * also changes by itself. However, the test fails if a rejection says "busy": a busy cluster must delay the action
     * instead of rejecting it.
     */
    private String perform() {
        List<String> refusals = new ArrayList<>();
        String[] done = new String[1];
        try {
            await("it is not refused", () -> {
                ClusterView view = anyOf(List.copyOf(nodes.values())).cluster();
                try {
                    done[0] = choose(view).by(view);
                    return true;
                } catch (InvalidRequestException e) {
                    refusals.add(String.valueOf(e.getMessage()));
                    return false;
                }
            });
        } catch (RuntimeException e) {
            throw new AssertionError("refusals: " + refusals + "\n" + plan(), e);
        }
        assertThat(refusals).noneMatch(refusal -> refusal.contains("busy"));
        return done[0] + (refusals.isEmpty() ? "" : "; refused before: " + refusals);
    }

    private String plan() {
        try {
            ClusterView view = nodes.values().iterator().next().cluster();
            return view.plan(PATIENCE) + "\n" + view.nodes() + "\n" + view.shards() + "\n" + view.operations();
        } catch (ElastickvException e) {
            return "no plan: " + e.getMessage();
        }
    }

    @Test
    void everythingIsDoneWhateverCameBefore() {
        int deeds = Integer.getInteger("elastickv.operator.deeds", 100);
        System.out.println("seed " + seed);
        form();
        try (RegisterLoad load =
                new RegisterLoad(() -> List.copyOf(nodes.values()), seed, 4, 10, Duration.ofMillis(2_500))) {
            for (int i = 1; i <= deeds; i++) {
                long start = System.nanoTime();
                String deed = perform();
                System.out.printf("%d: %s; %d ms%n", i, deed, (System.nanoTime() - start) / 1_000_000);
                await(
                        "all shards are led",
                        () -> nodes.values().stream()
                                .allMatch(node -> node.cluster().shards().stream()
                                        .allMatch(shard -> shard.leader().isPresent())));
            }
            load.awaitProgress(10);
            Verdict verdict = new LinearizabilityChecker().check(load.stop());
            assertThat(verdict.answer()).as("seed %d\n%s", seed, verdict).isEqualTo(Verdict.Answer.LINEARIZABLE);
        } finally {
            nodes.values().forEach(ElastickvNode::close);
        }
    }
}
