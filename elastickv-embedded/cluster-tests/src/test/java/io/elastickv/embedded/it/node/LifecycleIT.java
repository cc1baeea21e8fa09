package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.Failures;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests forming a cluster, stopping and restarting its nodes, and the conditions under which a node refuses to start.
 */
@Tag("ci")
final class LifecycleIT {

    private static Bytes b(String text) {
        return Bytes.utf8(text);
    }

    private static Elastickv builder() {
        return Elastickv.builder().requestTimeout(Duration.ofSeconds(30));
    }

    private static void assertSpread(LocalCluster cluster, int least, int most) {
        Map<String, Integer> led = new HashMap<>();
        for (ShardInfo shard : cluster.node(0).cluster().shards()) {
            led.merge(shard.leader().orElse("none"), 1, Integer::sum);
        }
        assertThat(led).hasSize(cluster.size()).doesNotContainKey("none");
        assertThat(led.values()).allSatisfy(count -> assertThat(count).isBetween(least, most));
    }

    @Test
    void leadersSpreadEvenlyAfterTheStartAndAgainAfterARestart() {
        try (LocalCluster cluster = LocalCluster.builder().shards(8).startAndAwaitReady()) {
            Awaitility.await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> assertSpread(cluster, 2, 3));
            cluster.crash(1);
            Awaitility.await()
                    .until(() -> cluster.node(0).cluster().shards().stream()
                            .noneMatch(shard -> shard.leader().equals(Optional.of("n1"))
                                    || shard.leader().isEmpty()));
            cluster.restart(1);
            Awaitility.await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> assertSpread(cluster, 2, 3));
            for (int i = 0; i < 3; i++) {
                assertThat(cluster.node(i).cluster().clusterId())
                        .matches("[0-9a-f]{32}")
                        .isEqualTo(cluster.node(0).cluster().clusterId());
                assertThat(cluster.node(i).cluster().nodes())
                        .extracting(NodeInfo::name)
                        .containsExactly("n0", "n1", "n2");
            }
        }
    }

    @Test
    void nothingIsLostWhenAllNodesRestart() {
        try (LocalCluster cluster = LocalCluster.builder().shards(3).startAndAwaitReady()) {
            for (int round = 1; round <= 3; round++) {
                for (int i = 0; i < 60; i++) {
                    cluster.store(i % 3).put(b("k" + i), b("v" + round));
                    cluster.store(i % 3).increment(b("counter" + i % 7), 1);
                }
                cluster.store(0).delete(b("k" + round));
                for (int i = 0; i < 3; i++) {
                    if (round == 2) {
                        cluster.stop(i);
                    } else {
                        cluster.crash(i);
                    }
                }
                for (int i = 0; i < 3; i++) {
                    cluster.restart((i + round) % 3);
                }
                cluster.awaitReady();
                assertThat(cluster.store(round % 3).size()).isEqualTo(60 - 1 + 7);
                for (int i = 0; i < 60; i++) {
                    Optional<String> value = cluster.store((i + 1) % 3)
                            .get(b("k" + i))
                            .map(v -> v.value().toUtf8());
                    assertThat(value).isEqualTo(i == round ? Optional.empty() : Optional.of("v" + round));
                }
                for (int i = 0; i < 7; i++) {
                    int added = i < 60 % 7 ? 9 : 8;
                    assertThat(cluster.store(0).increment(b("counter" + i), 0)).isEqualTo((long) added * round);
                }
            }
        }
    }

    @Test
    void aNodeThatMissedMuchCatchesUp() {
        try (LocalCluster cluster = LocalCluster.builder().shards(2).startAndAwaitReady()) {
            cluster.crash(2);
            Map<Bytes, Bytes> entries = new HashMap<>();
            for (int i = 0; i < 3_000; i++) {
                entries.put(b("k" + i), b("v" + i));
            }
            cluster.store(0).putAll(entries);
            for (int i = 0; i < 50; i++) {
                cluster.store(0).put(b("large" + i), Bytes.copyOf(new byte[200_000]));
            }
            ElastickvNode back = cluster.restart(2);
            Awaitility.await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
                for (int shard = 0; shard < 2; shard++) {
                    assertThat(cluster.node(0).cluster().replicas(shard, Duration.ofSeconds(20)))
                            .allSatisfy(replica -> assertThat(replica.lag()).isZero());
                }
            });
            cluster.crash(0);
            for (int i = 0; i < 3_000; i += 100) {
                assertThat(back.store().get(b("k" + i)).orElseThrow().value()).isEqualTo(b("v" + i));
            }
            assertThat(back.store().size()).isEqualTo(3_050);
        }
    }

    @Test
    void oneNodeWithoutSeedsIsAWholeCluster(@TempDir Path directory) {
        Elastickv builder = builder()
                .name("alone")
                .address("127.0.0.1", FreePorts.choose())
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory.resolve("data"));
        try (ElastickvNode node = builder.start()) {
            node.awaitReady(Duration.ofSeconds(10));
            assertThat(node.store().increment(b("n"), 41)).isEqualTo(41);
            assertThat(node.cluster().nodes()).extracting(NodeInfo::name).containsExactly("alone");
        }
        // The only node of a cluster may restart at a different address.
        try (ElastickvNode node =
                builder.address("127.0.0.1", FreePorts.choose()).start()) {
            assertThat(node.store().increment(b("n"), 1)).isEqualTo(42);
        }
    }

    /** Simulates a user who first tries a single node and later grows that node into a cluster. */
    @Test
    void aNodeThatWasAloneAndMovedTakesOthersIn(@TempDir Path directory) {
        List<Integer> ports = FreePorts.choose(3);
        Elastickv first = builder().name("first").storage(StorageEngine.HEAP).dataDirectory(directory.resolve("first"));
        try (ElastickvNode node = first.address("127.0.0.1", ports.get(0)).start()) {
            node.store().put(b("k"), b("v"));
        }
        first.address("127.0.0.1", ports.get(1));
        Elastickv second = builder()
                .name("second")
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory.resolve("second"))
                .address("127.0.0.1", ports.get(2))
                .join("127.0.0.1:" + ports.get(1));
        try (ElastickvNode one = first.start();
                ElastickvNode two = second.start()) {
            two.awaitReady(Duration.ofSeconds(30));
            assertThat(two.store().get(b("k"))).isPresent();
        }
        try (ElastickvNode one = first.start();
                ElastickvNode two = second.start()) {
            one.awaitReady(Duration.ofSeconds(30));
            assertThat(two.store().withTimeout(Duration.ofSeconds(20)).get(b("k")))
                    .isPresent();
            one.admin().setReplicationFactor(1, Duration.ofSeconds(60));
            one.admin().drainNode("second", Duration.ofSeconds(60));
        }
        // The node is now the only member of its cluster. Starting it with join() must be refused. If the start were
        // allowed, the node would reopen its own cluster and never join the cluster at the given address.
        assertThatThrownBy(() -> first.join("127.0.0.1:" + ports.get(2)).start())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("has the data of a cluster whose only member is this node");
    }

    /**
     * The first node of the cluster has no seed addresses. After losing its directory, this node can learn about the
     * cluster only from the nodes that joined later.
     */
    @Test
    void theFirstNodeOfAGrownClusterReturnsWithoutItsDirectory(@TempDir Path directory) {
        List<Integer> ports = FreePorts.choose(3);
        List<Elastickv> builders = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            builders.add(builder()
                    .name("n" + i)
                    .address("127.0.0.1", ports.get(i))
                    .storage(StorageEngine.HEAP)
                    .shards(1)
                    .dataDirectory(directory.resolve("n" + i)));
        }
        ElastickvNode first = builders.get(0).start();
        first.store().put(b("k"), b("v"));
        try (ElastickvNode second =
                        builders.get(1).join("127.0.0.1:" + ports.get(0)).start();
                ElastickvNode third =
                        builders.get(2).join("127.0.0.1:" + ports.get(0)).start()) {
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> first.cluster()
                            .readiness("n0", Duration.ofSeconds(1))
                            .mayStop());
            first.close();
            try (ElastickvNode returned =
                    builders.get(0).dataDirectory(directory.resolve("empty")).start()) {
                returned.awaitReady(Duration.ofSeconds(30));
                assertThat(returned.cluster().clusterId())
                        .isEqualTo(second.cluster().clusterId());
                assertThat(returned.store().get(b("k"))).isPresent();
            }
            try (ElastickvNode returned = builders.get(0)
                    .dataDirectory(directory.resolve("empty again"))
                    .join("127.0.0.1:" + ports.get(1), "127.0.0.1:" + ports.get(2))
                    .start()) {
                returned.awaitReady(Duration.ofSeconds(30));
                assertThat(returned.store().get(b("k"))).isPresent();
            }
        }
    }

    /**
     * All machines restart, and the node that lost its disk starts first. No other node is running yet, so that node
     * cannot learn that a cluster already exists.
     */
    @Test
    void aNodeLeavesTheEmptyClusterThatItFoundedWhenNobodyWasThere(@TempDir Path directory) {
        List<Integer> ports = FreePorts.choose(3);
        List<Elastickv> builders = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            builders.add(builder()
                    .name("n" + i)
                    .address("127.0.0.1", ports.get(i))
                    .storage(StorageEngine.HEAP)
                    .shards(1)
                    .dataDirectory(directory.resolve("n" + i)));
        }
        builders.get(1).join("127.0.0.1:" + ports.get(0));
        builders.get(2).join("127.0.0.1:" + ports.get(0));
        String cluster;
        try (ElastickvNode first = builders.get(0).start();
                ElastickvNode second = builders.get(1).start();
                ElastickvNode third = builders.get(2).start()) {
            first.store().put(b("k"), b("v"));
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> first.cluster()
                            .readiness("n0", Duration.ofSeconds(1))
                            .mayStop());
            cluster = third.cluster().clusterId();
        }
        Path empty = directory.resolve("empty");
        ElastickvNode alone = builders.get(0).dataDirectory(empty).start();
        String founded = alone.cluster().clusterId();
        assertThat(founded).isNotEqualTo(cluster);
        alone.store().put(b("k"), b("another"));
        try (ElastickvNode second = builders.get(1).start();
                ElastickvNode third = builders.get(2).start()) {
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThatThrownBy(() -> alone.awaitReady(Duration.ofSeconds(1)))
                            .hasMessageContaining("belongs to cluster " + cluster)
                            .hasMessageContaining("Restart this node to rejoin the original cluster"));
            alone.close();
            try (ElastickvNode returned = builders.get(0).start()) {
                returned.awaitReady(Duration.ofSeconds(30));
                assertThat(returned.cluster().clusterId()).isEqualTo(cluster);
                assertThat(returned.store().get(b("k")).orElseThrow().value()).isEqualTo(b("v"));
                assertThat(empty.resolve("left-" + founded).resolve("wal")).isNotEmptyDirectory();
            }
        }
    }

    /** A thread can be interrupted in a cancelled task, or in a container that is shutting down. */
    @Test
    void anInterruptedThreadStartsAndClosesANode(@TempDir Path directory) {
        Elastickv builder =
                builder().name("n").address("127.0.0.1", FreePorts.choose()).dataDirectory(directory.resolve("data"));
        for (int start = 0; start < 2; start++) {
            Thread.currentThread().interrupt();
            ElastickvNode node = builder.start();
            assertThat(Thread.interrupted()).as("after the start").isTrue();
            assertThat(node.store().increment(b("n"), 1)).isEqualTo(start + 1);
            Thread.currentThread().interrupt();
            node.close();
            assertThat(Thread.interrupted()).as("after the close").isTrue();
        }
    }

    @Test
    void refusesADirectoryInUseOrOfAnotherNode(@TempDir Path directory) {
        Elastickv first = builder()
                .name("first")
                .address("127.0.0.1", FreePorts.choose())
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory);
        Elastickv second = builder()
                .name("first")
                .address("127.0.0.1", FreePorts.choose())
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory);
        try (ElastickvNode node = first.start()) {
            assertThatThrownBy(second::start)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining(directory.toString())
                    .hasMessageContaining("in use");
            node.store().put(b("k"), b("v"));
        }
        assertThatThrownBy(() -> second.name("second").start())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("first")
                .hasMessageContaining("second");
        try (ElastickvNode node = second.name("first").start()) {
            assertThat(node.store().get(b("k"))).isPresent();
        }
    }

    @Test
    void refusesAPortInUse(@TempDir Path directory) throws IOException {
        int port = FreePorts.choose();
        try (ServerSocket other = new ServerSocket()) {
            other.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            Elastickv builder = builder()
                    .name("n")
                    .address("127.0.0.1", port)
                    .storage(StorageEngine.HEAP)
                    .dataDirectory(directory);
            assertThatThrownBy(builder::start)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("" + port)
                    .hasMessageContaining("in use");
            other.close();
            // The failed start must leave nothing behind that blocks the next start.
            try (ElastickvNode node = builder.start()) {
                node.store().put(b("k"), b("v"));
            }
        }
    }

    private static void awaitProblem(ElastickvNode node, String... words) {
        Awaitility.await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
            UnavailableException problem =
                    catchThrowableOfType(UnavailableException.class, () -> node.awaitReady(Duration.ofMillis(1)));
            assertThat(problem).hasMessageContainingAll(words);
        });
    }

    @Test
    void oneWrongMemberEndsNoOther() {
        AtomicInteger shards = new AtomicInteger(5);
        try (LocalCluster cluster = LocalCluster.builder()
                .customize((i, builder) -> builder.shards(i == 1 ? shards.get() : 4))
                .start()) {
            for (int i = 0; i < 3; i++) {
                awaitProblem(cluster.node(i), "shards = 5", "shards = 4", "Correct n1 and start it again");
            }
            cluster.stop(1);
            shards.set(4);
            cluster.restart(1);
            cluster.awaitReady();
            cluster.store(0).put(b("k"), b("v"));
        }
    }

    @Test
    void refusesAStrangerToAFormedCluster() {
        try (LocalCluster cluster = LocalCluster.builder().nodes(2).start()) {
            // The two members form a cluster of two. A third node is wrongly configured as a member of a cluster of
            // three.
            cluster.awaitReady();
            List<String> seeds =
                    List.of(cluster.seeds().get(0), cluster.seeds().get(1), "127.0.0.1:" + FreePorts.choose());
            Elastickv stranger = builder()
                    .name("stranger")
                    .address("127.0.0.1", Integer.parseInt(seeds.get(2).substring(10)))
                    .storage(StorageEngine.HEAP)
                    .shards(4)
                    .seeds(seeds)
                    .dataDirectory(cluster.directoryOf(0).resolveSibling("stranger"));
            try (ElastickvNode node = stranger.start()) {
                assertThatThrownBy(() -> node.awaitReady(Duration.ofSeconds(10)))
                        .isInstanceOf(UnavailableException.class)
                        .hasMessageContaining("stranger");
            }
            cluster.store(0).put(b("k"), b("v"));
        }
    }

    @Test
    void operationsWaitForTheClusterToFormUntilTheirDeadline() {
        try (LocalCluster cluster = LocalCluster.builder().start()) {
            var early =
                    cluster.store(0).withTimeout(Duration.ofSeconds(20)).async().put(b("k"), b("v"));
            assertThat(Failures.of(early)).isNull();
            assertThat(cluster.store(2).get(b("k"))).isPresent();
        }
    }

    @Test
    void membersThatDisagreeOnTheSeedsSaySo(@TempDir Path directory) {
        List<Integer> ports = FreePorts.choose(3);
        String one = "127.0.0.1:" + ports.get(0);
        String two = "127.0.0.1:" + ports.get(1);
        String three = "127.0.0.1:" + ports.get(2);
        try (ElastickvNode first = builder()
                        .name("first")
                        .address("127.0.0.1", ports.get(0))
                        .seeds(one, two)
                        .storage(StorageEngine.HEAP)
                        .dataDirectory(directory.resolve("first"))
                        .start();
                ElastickvNode second = builder()
                        .name("second")
                        .address("127.0.0.1", ports.get(1))
                        .seeds(one, two, three)
                        .storage(StorageEngine.HEAP)
                        .dataDirectory(directory.resolve("second"))
                        .start()) {
            for (ElastickvNode node : List.of(first, second)) {
                awaitProblem(node, "same list");
            }
        }
    }
}
