package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Readiness;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a node abandons a cluster that it founded by mistake. Node a loses its data directory and founds a new
 * cluster, which other nodes join. When node b of the original cluster returns, node a must abandon the new cluster.
 */
@Timeout(240)
@Tag("ci")
final class AbandonedClusterIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes KEY = Bytes.utf8("key");
    private static final String CLIENT = "client";

    @TempDir
    Path directory;

    private final Map<String, Integer> ports = new HashMap<>();
    private final Set<String> registry = ConcurrentHashMap.newKeySet();
    private final Map<String, ElastickvNode> nodes = new TreeMap<>();
    private final Map<String, String> failures = new ConcurrentHashMap<>();

    @BeforeEach
    void foundAClusterByAccident() {
        start("a", "lost").awaitReady(PATIENCE);
        for (String name : List.of("b", "c")) {
            start(name, name).awaitReady(PATIENCE);
        }
        nodes.get("a").store().withTimeout(PATIENCE).put(KEY, KEY);
        await().atMost(PATIENCE).until(() -> readiness("a").mayStop());
        closeAll();
        registry.clear();
        start("a", "a").awaitReady(PATIENCE);
        for (String name : List.of("d", CLIENT)) {
            start(name, name).awaitReady(PATIENCE);
        }
        await().atMost(PATIENCE).until(() -> readiness("d").isReady());
    }

    @AfterEach
    void closeAll() {
        nodes.values().parallelStream().forEach(ElastickvNode::close);
        nodes.clear();
    }

    @Test
    void connectedNodesStopWithTheFounderAndFollowItWhenRestarted() {
        bringBackTheRealCluster();
        for (String name : List.of("d", CLIENT)) {
            awaitStopped(name);
        }
        for (String name : List.of("d", CLIENT, "a")) {
            assertServesTheRealClusterAfterARestart(name);
        }
    }

    private void bringBackTheRealCluster() {
        start("b", "b");
        start("c", "c");
        await().atMost(PATIENCE).until(() -> failures.containsKey("a"));
    }

    private void awaitStopped(String name) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(failures.get(name)).contains("was abandoned"));
        assertThat(readiness(name).missing()).singleElement().asString().contains("has stopped serving");
    }

    private void assertServesTheRealClusterAfterARestart(String name) {
        nodes.get(name).close();
        ElastickvNode node = start(name, name);
        node.awaitReady(PATIENCE);
        assertThat(node.store().withTimeout(PATIENCE).get(KEY)).isPresent();
    }

    private Readiness readiness(String name) {
        return nodes.get(name).cluster().readiness(name, Duration.ofMillis(200));
    }

    private ElastickvNode start(String name, String volume) {
        int port = ports.computeIfAbsent(name + volume, unused -> FreePorts.choose());
        Elastickv builder = Elastickv.builder()
                .name(name)
                .address("127.0.0.1", port)
                .discovery(() -> List.copyOf(registry))
                .founder("a")
                .shards(1);
        if (name.equals(CLIENT)) {
            builder.storageless();
        } else {
            registry.add("127.0.0.1:" + port);
            builder.storage(StorageEngine.HEAP).dataDirectory(directory.resolve(volume));
        }
        failures.remove(name);
        ElastickvNode node = builder.start();
        node.cluster().subscribe(event -> {
            if (event instanceof ClusterEvent.NodeFailed failed) {
                failures.put(name, failed.reason());
            }
        });
        nodes.put(name, node);
        return node;
    }
}
