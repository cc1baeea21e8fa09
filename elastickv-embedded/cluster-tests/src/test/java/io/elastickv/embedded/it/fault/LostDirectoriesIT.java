package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests restarting all nodes of a cluster, in any order and with any delay. Some nodes restart with empty directories.
 * The cluster must continue with the data of the other nodes, even if those nodes start slowly. No read may report an
 * existing key as absent.
 */
@Tag("slow")
@Tag("ci")
final class LostDirectoriesIT {

    private static final int NODES = 3;

    /** The number of keys. Loading this many keys takes a node longer than the other nodes need to find each other. */
    private static final int KEYS = 60_000;

    private static final int ROUNDS = 8;
    private static final Duration PATIENCE = Duration.ofSeconds(40);
    private static final String NO_MAJORITY = "a majority of its replicas has lost its data";

    @TempDir
    private Path parent;

    private static Bytes key(int i) {
        return Bytes.utf8("key-" + i);
    }

    @Test
    void whoeverRemembersDecides() throws Exception {
        long seed = Long.getLong("test.seed", new Random().nextLong());
        Random random = new Random(seed);
        Path directory = parent.resolve("cluster");
        Path saved = parent.resolve("saved");
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(NODES)
                .shards(2)
                .directory(directory)
                .startAndAwaitReady()) {
            fill(cluster);
            for (int i = 0; i < NODES; i++) {
                cluster.stop(i);
            }
            copy(directory, saved);
            for (int round = 0; round < ROUNDS; round++) {
                List<Integer> nodes = new ArrayList<>(List.of(0, 1, 2));
                Collections.shuffle(nodes, random);
                List<Integer> lost = nodes.subList(0, 1 + round % 2);
                int[] delaysMillis =
                        random.ints(NODES, 0, 4).map(step -> step * step * 150).toArray();
                String what = "seed " + seed + ", round " + round + ": nodes " + lost
                        + " lost their directories, starts after "
                        + List.of(delaysMillis[0], delaysMillis[1], delaysMillis[2]) + " ms";
                System.out.println(what);
                for (int i = 0; i < NODES; i++) {
                    cluster.wipe(i);
                    if (!lost.contains(i)) {
                        copy(saved.resolve(LocalCluster.nameOf(i)), cluster.directoryOf(i));
                    }
                }
                try (Reader ignored = new Reader(cluster)) {
                    start(cluster, delaysMillis);
                    if (lost.size() == 1) {
                        assertEverythingIsServed(cluster, what);
                    } else {
                        assertTheLossIsSaid(cluster, what);
                    }
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError(what, e);
                }
                for (int i = 0; i < NODES; i++) {
                    cluster.stop(i);
                }
            }
        }
    }

    /**
     * All founding nodes have lost their directories, and contact only each other. The nodes that joined later must
     * tell the founding nodes that the cluster already exists. This must work even if the founding nodes start first.
     */
    @Test
    @Tag("extended")
    void allThatFormedTheClusterComeBackWithoutTheirDirectories() {
        List<Integer> ports = FreePorts.choose(5);
        List<String> seeds = List.of("127.0.0.1:" + ports.get(0), "127.0.0.1:" + ports.get(1));
        List<Elastickv> builders = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            Elastickv builder = Elastickv.builder()
                    .name("n" + i)
                    .address("127.0.0.1", ports.get(i))
                    .storage(StorageEngine.HEAP)
                    .shards(1)
                    .replicationFactor(5)
                    .dataDirectory(parent.resolve("n" + i));
            builders.add(i < 2 ? builder.seeds(seeds) : builder.join(seeds));
        }
        List<ElastickvNode> nodes = new ArrayList<>();
        try {
            builders.forEach(builder -> nodes.add(builder.start()));
            nodes.get(0).store().withTimeout(PATIENCE).put(key(0), key(1));
            awaitWhole(nodes);
            String cluster = nodes.get(4).cluster().clusterId();

            restartEmpty(nodes, builders, "lost");
            awaitWhole(nodes);
            assertThat(nodes)
                    .allSatisfy(node -> assertThat(node.cluster().clusterId()).isEqualTo(cluster));

            nodes.forEach(ElastickvNode::close);
            restartEmpty(nodes, builders, "lost again");
            for (int i = 0; i < 2; i++) {
                nodes.get(i).awaitReady(PATIENCE);
                assertThat(nodes.get(i).cluster().clusterId()).isNotEqualTo(cluster);
            }
            for (int i = 2; i < 5; i++) {
                nodes.set(i, builders.get(i).start());
            }
            for (int i = 0; i < 2; i++) {
                ElastickvNode founder = nodes.get(i);
                // The advice depends on who notifies the founder first: an original member or the other founder.
                Awaitility.await()
                        .atMost(PATIENCE)
                        .untilAsserted(() -> assertThatThrownBy(() -> founder.awaitReady(Duration.ofMillis(100)))
                                .message()
                                .containsAnyOf(
                                        "Restart this node to rejoin the original cluster",
                                        "Start this node again, and it joins the existing cluster"));
                founder.close();
                nodes.set(i, builders.get(i).start());
            }
            awaitWhole(nodes);
            assertThat(nodes).allSatisfy(node -> {
                assertThat(node.cluster().clusterId()).isEqualTo(cluster);
                assertThat(node.store().get(key(0))).isPresent();
            });
        } finally {
            nodes.forEach(ElastickvNode::close);
        }
    }

    private void restartEmpty(List<ElastickvNode> nodes, List<Elastickv> builders, String directory) {
        nodes.subList(0, 2).forEach(ElastickvNode::close);
        for (int i = 0; i < 2; i++) {
            nodes.set(
                    i,
                    builders.get(i).dataDirectory(parent.resolve(directory + i)).start());
        }
    }

    private static void awaitWhole(List<ElastickvNode> nodes) {
        nodes.forEach(node -> node.awaitReady(PATIENCE));
        Awaitility.await()
                .atMost(PATIENCE)
                .until(() -> nodes.stream()
                        .allMatch(node -> nodes.get(4)
                                .cluster()
                                .readiness(node.name(), Duration.ofSeconds(1))
                                .isReady()));
    }

    private static void fill(LocalCluster cluster) {
        for (int from = 0; from < KEYS; from += 10_000) {
            Map<Bytes, Bytes> entries = new HashMap<>();
            for (int i = from; i < from + 10_000; i++) {
                entries.put(key(i), Bytes.utf8("value-" + i));
            }
            cluster.store(0).withTimeout(PATIENCE).putAll(entries);
        }
    }

    /** Starts each node after its own delay, as happens with separate processes. */
    private static void start(LocalCluster cluster, int[] delaysMillis) {
        List<CompletableFuture<?>> starts = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            int node = i;
            starts.add(CompletableFuture.runAsync(
                    () -> cluster.restart(node),
                    CompletableFuture.delayedExecutor(
                            delaysMillis[i], TimeUnit.MILLISECONDS, task -> new Thread(task, "start").start())));
        }
        starts.forEach(CompletableFuture::join);
    }

    private static void assertEverythingIsServed(LocalCluster cluster, String what) {
        cluster.awaitReady(PATIENCE);
        for (int i = 0; i < NODES; i++) {
            for (int k = 0; k < KEYS; k += 5_003) {
                assertThat(cluster.store(i).get(key(k)))
                        .as("%s: key %s at node %s", what, k, i)
                        .isPresent();
            }
        }
    }

    private static void assertTheLossIsSaid(LocalCluster cluster, String what) {
        for (int i = 0; i < NODES; i++) {
            ElastickvNode node = cluster.node(i);
            Awaitility.await(what)
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> node.awaitReady(Duration.ofMillis(100)))
                            .hasMessageContaining(NO_MAJORITY));
        }
    }

    private static void copy(Path from, Path to) {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Reads continuously through any running node. An acknowledged key may be unavailable, but must never be reported
     * as absent.
     */
    private static final class Reader implements AutoCloseable {

        private final LocalCluster cluster;
        private final CompletableFuture<Void> end = new CompletableFuture<>();
        private volatile boolean stopped;

        Reader(LocalCluster cluster) {
            this.cluster = cluster;
            Thread thread = new Thread(this::read, "reader");
            thread.setDaemon(true);
            thread.start();
        }

        private void read() {
            try {
                for (int i = 0; !stopped; i++) {
                    for (ElastickvNode node : cluster.running()) {
                        try {
                            assertThat(node.store()
                                            .withTimeout(Duration.ofMillis(50))
                                            .get(key(i % KEYS)))
                                    .as("key %s at %s", i % KEYS, node.name())
                                    .isPresent();
                        } catch (UnavailableException e) {
                            // The node is temporarily or permanently unavailable. In either case, it returned no wrong
                            // result.
                        }
                    }
                    TimeUnit.MILLISECONDS.sleep(5);
                }
                end.complete(null);
            } catch (Throwable e) {
                end.completeExceptionally(e);
            }
        }

        @Override
        public void close() {
            stopped = true;
            end.orTimeout(20, TimeUnit.SECONDS).join();
        }
    }
}
