package io.elastickv.embedded.it.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvents;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.CounterLoad;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.Progress;
import io.elastickv.embedded.RegisterLoad;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.TestSettings;
import io.elastickv.embedded.history.HistoryRecorder;
import io.elastickv.embedded.history.LinearizabilityChecker;
import io.elastickv.embedded.history.Operation;
import io.elastickv.embedded.history.Verdict;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.driver.DriverSettings;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a cluster under load adapts automatically. The cluster must handle joining, leaving and failing nodes, and
 * must split and merge shards.
 */
@SuppressWarnings("deprecation") // Uses the API of release 0.0.1 on purpose.
@Tag("ci")
final class ElasticityIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private static void await(String what, BooleanSupplier condition) {
        Awaitility.await(what)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(50))
                .until(condition::getAsBoolean);
    }

    private ElastickvNode join(String name, List<String> addresses) {
        return Elastickv.builder()
                .name(name)
                .address("127.0.0.1", FreePorts.choose(1).get(0))
                .join(addresses)
                .requestTimeout(PATIENCE)
                .storage(StorageEngine.HEAP)
                .electionTimeout(Duration.ofMillis(500))
                .dataDirectory(directory.resolve(name))
                .start();
    }

    private static Map<String, Integer> replicas(ClusterView view) {
        Map<String, Integer> counts = new HashMap<>();
        view.shards().forEach(shard -> shard.replicas().forEach(node -> counts.merge(node, 1, Integer::sum)));
        return counts;
    }

    private static Map<String, Integer> leaders(ClusterView view) {
        Map<String, Integer> counts = new HashMap<>();
        view.shards().forEach(shard -> shard.leader().ifPresent(node -> counts.merge(node, 1, Integer::sum)));
        return counts;
    }

    private static boolean fullyReplicated(ClusterView view, int copies) {
        return view.shards().stream()
                .allMatch(shard ->
                        shard.replicas().size() == copies && shard.leader().isPresent());
    }

    private static void assertLinearizable(RegisterLoad load, long seed, long least) {
        load.awaitTotal(least);
        List<Operation> history = load.stop();
        Verdict verdict = new LinearizabilityChecker().check(history);
        long ok = history.stream()
                .filter(operation -> operation.outcome() == Operation.Outcome.OK)
                .count();
        System.out.printf("seed %d: %d operations, %d ok: %s%n", seed, history.size(), ok, verdict.answer());
        assertThat(verdict.answer()).as("seed %d\n%s", seed, verdict).isEqualTo(Verdict.Answer.LINEARIZABLE);
        assertThat(ok).as("seed %d", seed).isGreaterThan(least);
    }

    private static LocalCluster.Builder elastic(int nodes, int shards) {
        return LocalCluster.builder().nodes(nodes).shards(shards).drivesPlacement();
    }

    /** Returns settings with which a moved shard may get another leader after 3 s instead of 30 s. */
    private static NodeConfig.Driving shortCooldown() {
        PlanSettings usual = PlanSettings.DEFAULT;
        PlanSettings planning = new PlanSettings(
                usual.automation(),
                usual.replicationFactor(),
                usual.graceMillis(),
                usual.costs(),
                usual.budgets(),
                new PlanSettings.Cooldowns(
                        3_000,
                        usual.cooldowns().smallMoveMillis(),
                        usual.cooldowns().failureMillis()),
                usual.balance(),
                usual.splitting(),
                usual.merging());
        return new NodeConfig.Driving(true, DriverSettings.DEFAULT.with(planning), UnaryOperator.identity());
    }

    @Test
    void aNodeJoinsIsFilledAndLeavesAgainUnderLoad() {
        try (LocalCluster cluster = elastic(3, 6)
                        .customize((i, builder) -> TestSettings.driving(builder, shortCooldown()))
                        .startAndAwaitReady();
                RegisterLoad load = new RegisterLoad(cluster::running, 21, 8, 10, Duration.ofMillis(2_500))) {
            ClusterView view = cluster.node(0).cluster();
            try (ElastickvNode fourth =
                    join("n9", List.of("127.0.0.1:1", cluster.seeds().get(1)))) {
                fourth.awaitReady(PATIENCE);
                assertThat(fourth.cluster().clusterId()).isEqualTo(view.clusterId());
                await(
                        "n9 is a member everywhere",
                        () -> cluster.running().stream()
                                .allMatch(node -> node.cluster().nodes().stream()
                                        .filter(NodeInfo::member)
                                        .anyMatch(info -> info.name().equals("n9"))));
                await("a replica moves to n9 under load", () -> replicas(view).containsKey("n9"));
                assertLinearizable(load, 21, 300);
                // While nodes are saturated, the planner evens out only their loads. The numbers of replicas and
                // leaders are certain to be evened out only after the load has stopped.
                await(
                        "n9 has its share of replicas and leaders",
                        () -> replicas(view).getOrDefault("n9", 0) >= 3
                                && leaders(view).getOrDefault("n9", 0) >= 1);
                Bytes key = Bytes.utf8("through the new one");
                fourth.store().put(key, key);
                assertThat(cluster.store(2).get(key)).isPresent();

                try (RegisterLoad second = new RegisterLoad(
                        cluster::running, 25, 8, 10, Duration.ofMillis(2_500), "", "s", new HistoryRecorder())) {
                    fourth.admin().drainNode("n9", PATIENCE);
                    await(
                            "n0 knows that n9 has no replicas",
                            () -> !replicas(view).containsKey("n9"));
                    await(
                            "n9 is forgotten",
                            () -> view.nodes().stream()
                                    .noneMatch(info -> info.name().equals("n9") && info.member()));
                    assertLinearizable(second, 25, 300);
                }
            }
            await("three replicas each", () -> fullyReplicated(view, 3));
        }
        assertThatThrownBy(() -> join("n9", List.of("127.0.0.1:1")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("empty directory");
    }

    @Test
    void theReplicasOfALostNodeAreMadeAnewAfterTheGracePeriod() {
        try (LocalCluster cluster = elastic(4, 4)
                        .customize((i, builder) -> builder.replaceDeadNodesAfter(Duration.ofSeconds(3)))
                        .startAndAwaitReady();
                RegisterLoad load = new RegisterLoad(cluster::running, 22, 8, 10, Duration.ofMillis(2_500))) {
            cluster.crash(3);
            ClusterView view = cluster.node(0).cluster();
            await("replaced", () -> fullyReplicated(view, 3) && !replicas(view).containsKey("n3"));
            assertThat(view.operations())
                    .anyMatch(operation -> operation.kind() == OperationInfo.Kind.REPLACE_REPLICA
                            && operation.reason().contains("n3"));
            assertLinearizable(load, 22, 300);
        }
    }

    @Test
    void aRollingRestartFailsNoRequest() {
        try (LocalCluster cluster = elastic(3, 4).startAndAwaitReady()) {
            ElastickvNode client = cluster.startClient("client");
            client.awaitReady(PATIENCE);
            AtomicBoolean stop = new AtomicBoolean();
            AtomicLong done = new AtomicLong();
            List<CompletableFuture<Void>> callers = new ArrayList<>();
            for (int c = 0; c < 4; c++) {
                Bytes key = Bytes.utf8("key of caller " + c);
                callers.add(CompletableFuture.runAsync(
                        () -> {
                            for (long i = 1; !stop.get(); i++) {
                                assertThat(client.store().increment(key, 1)).isEqualTo(i);
                                assertThat(client.store().get(key)).isPresent();
                                done.incrementAndGet();
                            }
                        },
                        task -> new Thread(task, "caller").start()));
            }
            for (int i = 0; i < cluster.size(); i++) {
                Progress.await("requests", done::get, 50, () -> callers.stream().anyMatch(CompletableFuture::isDone));
                cluster.stop(i);
                Progress.await("requests", done::get, 50, () -> callers.stream().anyMatch(CompletableFuture::isDone));
                cluster.restart(i).awaitReady(PATIENCE);
            }
            stop.set(true);
            assertThat(callers).allSatisfy(caller -> assertThat(caller).succeedsWithin(PATIENCE));
        }
    }

    @Test
    void replicasAreSpreadOverTheZonesHoweverManyThereAre() {
        String[] zones = {"a", "b", "c", "c"};
        try (LocalCluster cluster = elastic(4, 6)
                .customize((i, builder) -> builder.zone(zones[i]).replicationFactor(2))
                .startAndAwaitReady()) {
            ClusterView view = cluster.node(0).cluster();
            Queue<String> decided = new ConcurrentLinkedQueue<>();
            view.addListener(new ClusterEvents() {
                @Override
                public void decided(String what) {
                    decided.add(what);
                }
            });
            for (int copies = 2; copies <= 3; copies++) {
                int wanted = copies;
                view.setReplicationFactor(copies, PATIENCE);
                await(
                        copies + " replicas in as many zones",
                        () -> fullyReplicated(view, wanted)
                                && view.shards().stream()
                                        .allMatch(shard -> shard.replicas().stream()
                                                        .map(node -> zones[LocalCluster.numberOf(node)])
                                                        .distinct()
                                                        .count()
                                                == wanted));
            }
            assertThat(decided).contains("each shard has 3 replicas, it had 2");
        }
    }

    /** The node returns twice: once with its directory, and once with an empty directory. */
    @Test
    @Tag("extended")
    void aNodeThatWasGivenUpComesBack() {
        try (LocalCluster cluster = elastic(4, 4)
                .customize((i, builder) -> builder.replaceDeadNodesAfter(Duration.ofSeconds(2)))
                .startAndAwaitReady()) {
            ClusterView view = cluster.node(0).cluster();
            for (boolean empty : new boolean[] {false, true}) {
                cluster.crash(3);
                await(
                        "n3 is no member any more",
                        () -> view.nodes().stream()
                                .noneMatch(info -> info.name().equals("n3") && info.member()));
                assertThat(fullyReplicated(view, 3)).isTrue();
                if (empty) {
                    cluster.wipe(3);
                }
                ElastickvNode back = cluster.restart(3);
                back.awaitReady(PATIENCE);
                await(
                        "n3 is a member again, empty = " + empty,
                        () -> view.nodes().stream().anyMatch(info -> info.name().equals("n3") && info.member()));
                if (!empty) { // The second time, the shards have just moved and are cooling down.
                    await(
                            "n3 has replicas again",
                            () -> replicas(view).getOrDefault("n3", 0) >= 2 && fullyReplicated(view, 3));
                }
                Bytes key = Bytes.utf8("after " + empty);
                back.store().put(key, key);
                assertThat(cluster.store(1).get(key)).isPresent();
            }
        }
    }

    @Test
    void aNodeOfAClusterOfItsOwnDoesNotPretendToJoinAnother() {
        Elastickv alone = Elastickv.builder()
                .name("n9")
                .address("127.0.0.1", FreePorts.choose(1).get(0))
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory.resolve("n9"));
        alone.start().close();
        assertThatThrownBy(() -> join("n9", List.of("127.0.0.1:1")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("whose only member is this node")
                .hasMessageContaining("empty directory");
    }

    /** A drain that cannot finish can be cancelled, and a finished drain can be requested again. */
    @Test
    void aDrainCanBeCalledOffAndRepeated() {
        try (LocalCluster cluster = elastic(4, 4).startAndAwaitReady()) {
            ClusterView view = cluster.node(0).cluster();
            cluster.crash(2);
            await(
                    "n2 is missed",
                    () -> view.nodes().stream()
                            .anyMatch(info -> info.name().equals("n2") && info.state() != NodeInfo.State.UP));
            assertThatThrownBy(() -> view.drainNode("n3", Duration.ofSeconds(1)))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("n2");
            cluster.restart(2).awaitReady(PATIENCE);
            try {
                view.drainNode("n3", Duration.ofMillis(20));
            } catch (UnavailableException e) {
                // The call may end before the catalog's leader has answered.
                assertThat(e.getMessage()).containsAnyOf("n3", "leader of the catalog", "catalog's leader");
            }
            view.cancelDrain("n3", PATIENCE);
            assertThat(view.nodes())
                    .filteredOn(info -> info.name().equals("n3"))
                    .extracting(NodeInfo::lifecycle)
                    .containsExactly(NodeInfo.Lifecycle.ACTIVE);
            view.drainNode("n3", PATIENCE);
            view.drainNode("n3", PATIENCE);
            assertThatThrownBy(() -> view.cancelDrain("n3", PATIENCE)).isInstanceOf(InvalidRequestException.class);
        }
    }

    @Test
    void shardsSplitAndMergeUnderLoad() {
        try (LocalCluster cluster = elastic(3, 2).startAndAwaitReady();
                RegisterLoad load = new RegisterLoad(cluster::running, 23, 8, 10, Duration.ofMillis(2_500));
                CounterLoad counters = new CounterLoad(cluster::running, 24, 4, 6, Duration.ofMillis(2_500))) {
            ClusterView view = cluster.node(1).cluster();
            view.setAutomation(Automation.REPAIRS, PATIENCE);
            List<Integer> children = new ArrayList<>();
            for (int round = 0; round < 6; round++) {
                ShardInfo widest = view.shards().stream()
                        .max((a, b) -> Integer.compare(slots(a), slots(b)))
                        .orElseThrow();
                int first = widest.slots().get(0).first() + slots(widest) / 2;
                int child = view.splitShard(widest.id(), first, PATIENCE);
                children.add(child);
                assertThat(view.shardOfSlot(first).id()).isEqualTo(child);
                assertThat(view.shardOfSlot(first - 1).id()).isEqualTo(widest.id());
            }
            assertThat(children).doesNotHaveDuplicates();
            assertThat(view.shards()).hasSize(8);
            await(
                    "all of them are led",
                    () -> cluster.running().stream()
                            .allMatch(node -> node.cluster().shards().size() == 8
                                    && node.cluster().shards().stream()
                                            .allMatch(shard -> shard.leader().isPresent())));
            while (view.shards().size() > 2) {
                view.mergeShards(view.shards().get(0).id(), PATIENCE);
            }
            assertThat(slots(view.shards().get(0)) + slots(view.shards().get(1)))
                    .isEqualTo(16_384);
            counters.stopAndVerify("splits and merges");
            assertLinearizable(load, 23, 300);
        }
    }

    /**
     * After shard B has been merged into shard A, B no longer exists. A node that is leaving must not be treated as if
     * it still held a replica of B.
     */
    @Test
    void aNodeLeavesAfterAMerge() {
        try (LocalCluster cluster = elastic(4, 4).startAndAwaitReady()) {
            ClusterView view = cluster.node(0).cluster();
            view.setAutomation(Automation.REPAIRS, PATIENCE);
            while (view.shards().size() > 2) {
                view.mergeShards(view.shards().get(0).id(), PATIENCE);
            }
            view.drainNode("n3", PATIENCE);
            assertThat(replicas(view)).doesNotContainKey("n3");
        }
    }

    @Test
    void whatIsAskedForAtTheSameTimeIsDoneInTurn() {
        try (LocalCluster cluster = elastic(3, 1).startAndAwaitReady()) {
            ClusterView view = cluster.node(0).cluster();
            view.setAutomation(Automation.OFF, PATIENCE);
            List<CompletableFuture<Void>> transfers = new ArrayList<>();
            for (int i = 0; i < 9; i++) {
                String to = LocalCluster.nameOf(i % 3);
                transfers.add(CompletableFuture.runAsync(() -> view.transferLeadership(0, to, PATIENCE)));
            }
            assertThat(transfers).allSatisfy(transfer -> assertThat(transfer).succeedsWithin(PATIENCE));
        }
    }

    private static int slots(ShardInfo shard) {
        return shard.slots().stream().mapToInt(range -> range.size()).sum();
    }

    @Test
    void whatCannotBeIsRefusedWithTheReason() {
        try (LocalCluster cluster = elastic(3, 2).startAndAwaitReady()) {
            ClusterView view = cluster.node(1).cluster();
            assertThatThrownBy(() -> view.splitShard(0, 0, PATIENCE)).isInstanceOf(InvalidRequestException.class);
            assertThatThrownBy(() -> view.splitShard(77, 5, PATIENCE)).isInstanceOf(InvalidRequestException.class);
            assertThatThrownBy(() -> view.drainNode("n7", PATIENCE)).isInstanceOf(InvalidRequestException.class);
            assertThatThrownBy(() -> view.mergeShards(1, PATIENCE)).isInstanceOf(InvalidRequestException.class);
            assertThatThrownBy(() -> view.moveReplica(0, "n0", "n1", PATIENCE))
                    .isInstanceOf(InvalidRequestException.class);
            assertThatThrownBy(() -> view.setReplicationFactor(0, PATIENCE))
                    .isInstanceOf(InvalidRequestException.class);
            assertThat(view.plan(PATIENCE).summary()).isNotBlank();
        }
    }
}
