package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests members that restart at a different address, and clusters that are found through discovery.
 * {@code MovingPodsIT} covers address changes on a real network.
 */
@Timeout(120)
@Tag("ci")
final class AddressesIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Bytes KEY = Bytes.utf8("key");

    @TempDir
    Path directory;

    private final Map<String, String> registry = new ConcurrentHashMap<>();
    private final Map<String, ElastickvNode> nodes = new TreeMap<>();

    @AfterEach
    void closeAll() {
        nodes.values().parallelStream().forEach(ElastickvNode::close);
        nodes.clear();
    }

    private ElastickvNode start(String name, String volume, int port) {
        registry.put(name, "127.0.0.1:" + port);
        ElastickvNode node = Elastickv.builder()
                .name(name)
                .address("127.0.0.1", port)
                .discovery(registry::values)
                .requestTimeout(PATIENCE)
                .founder("a")
                .shards(1)
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory.resolve(volume))
                .start();
        nodes.put(name, node);
        return node;
    }

    private static void awaitProblem(ElastickvNode node, String problem) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThatThrownBy(() -> node.awaitReady(Duration.ofMillis(50)))
                        .hasMessageContaining(problem));
    }

    @Test
    void aFounderThatLostItsDirectoryWaitsForTheOthersAndTakesItsPlaceAgain() {
        awaitProblem(start("b", "b", FreePorts.choose()), "is waiting for node a");
        start("c", "c", FreePorts.choose());
        ElastickvNode founder = start("a", "a", FreePorts.choose());
        founder.store().withTimeout(PATIENCE).put(KEY, KEY);
        await().atMost(PATIENCE)
                .until(() ->
                        founder.cluster().readiness("a", Duration.ofMillis(200)).mayStop());
        closeAll();

        ElastickvNode empty = start("a", "empty", FreePorts.choose());
        awaitProblem(empty, "no answer from");
        start("b", "b", FreePorts.choose());
        start("c", "c", FreePorts.choose());
        empty.awaitReady(PATIENCE);
        assertThat(empty.store().get(KEY)).isPresent();
    }

    @Test
    void aSecondNodeOfTheSameNameDoesNotReplaceTheOneThatRuns() {
        try (ElastickvNode first = start("a", "a", FreePorts.choose())) {
            first.store().withTimeout(PATIENCE).put(KEY, KEY);
            registry.put("first", registry.get("a"));
            awaitProblem(start("a", "empty", FreePorts.choose()), "give this node another name");
            assertThat(first.store().get(KEY)).isPresent();
        }
    }

    @Test
    void aFounderThatCameBackEmptyAndAloneGivesWayToTheFirstWhoRemembers() {
        start("a", "a", FreePorts.choose());
        start("b", "b", FreePorts.choose()).awaitReady(PATIENCE);
        closeAll();
        registry.clear();
        ElastickvNode empty = start("a", "empty", FreePorts.choose());
        empty.awaitReady(PATIENCE);
        start("b", "b", FreePorts.choose());
        awaitProblem(empty, "founded an empty cluster");
    }

    @Test
    void allMoveAtOnceWithNewSeeds() {
        for (int life = 1; life <= 2; life++) {
            try (LocalCluster cluster =
                    LocalCluster.builder().directory(directory).startAndAwaitReady()) {
                assertThat(cluster.store(0).increment(KEY, 1)).isEqualTo(life);
            }
        }
    }

    @Test
    void aFounderBelievesNoDiscoveryThatFails() {
        try (ElastickvNode node = Elastickv.builder()
                .name("a")
                .address("127.0.0.1", FreePorts.choose())
                .founder("a")
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory)
                .discovery(() -> {
                    throw new IOException("the registry is down");
                })
                .start()) {
            awaitProblem(node, "the registry is down");
        }
    }

    @Test
    void membersMoveAloneAndSwapTheirAddresses() {
        Map<Integer, Integer> moved = new ConcurrentHashMap<>();
        try (LocalCluster cluster = LocalCluster.builder()
                .drivesPlacement()
                .customize((i, node) -> Optional.ofNullable(moved.get(i)).ifPresent(node::port))
                .startAndAwaitReady()) {
            cluster.store(0).put(KEY, KEY);
            moved.put(2, FreePorts.choose());
            cluster.stop(2);
            cluster.restart(2).awaitReady(PATIENCE);
            await().atMost(PATIENCE)
                    .until(() -> Files.readString(cluster.directoryOf(1).resolve("layout"))
                            .contains("n2 127.0.0.1 " + moved.get(2)));

            moved.putAll(Map.of(0, cluster.portOf(1), 1, cluster.portOf(0)));
            cluster.stop(0);
            cluster.stop(1);
            cluster.restart(0);
            cluster.restart(1);
            for (ElastickvNode node : cluster.running()) {
                assertThat(node.store().withTimeout(PATIENCE).get(KEY)).isPresent();
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(node.cluster().nodes())
                                .allMatch(one -> one.state() == NodeInfo.State.UP
                                        && one.address().endsWith(":" + moved.get(LocalCluster.numberOf(one.name())))));
            }
        }
    }

    @Test
    void aCopyOfADirectoryGivesWayToTheMemberThatRuns() throws IOException {
        try (LocalCluster cluster = LocalCluster.builder().drivesPlacement().startAndAwaitReady()) {
            cluster.stop(2);
            Path copy = directory.resolve("copy");
            try (Stream<Path> files = Files.walk(cluster.directoryOf(2))) {
                for (Path file : files.toList()) {
                    Files.copy(file, copy.resolve(cluster.directoryOf(2).relativize(file)));
                }
            }
            cluster.restart(2).awaitReady(PATIENCE);
            try (ElastickvNode twin = cluster.builderOf(2)
                    .port(FreePorts.choose())
                    .dataDirectory(copy)
                    .start()) {
                awaitProblem(twin, "is a copy of that node's directory");
            }
            assertThat(cluster.store(2).put(KEY, KEY)).isPositive();
        }
    }
}
