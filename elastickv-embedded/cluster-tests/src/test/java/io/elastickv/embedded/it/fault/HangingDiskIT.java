package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.Readiness;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.TestSettings;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.base.NodeEnvironment;
import io.elastickv.embedded.internal.raft.GatedFiles;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a node whose syncs do not return. */
@Tag("ci")
final class HangingDiskIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Duration.ofMillis(500);
    private static final Bytes KEY = Bytes.utf8("key");
    private static final String OWN_DISK = "The disk of node n0 hangs";

    private final GatedFiles disk = new GatedFiles();

    private LocalCluster start(int nodes) {
        NodeEnvironment machine = new NodeEnvironment() {
            @Override
            public <T> T adapt(Class<T> type, T part) {
                return type == NodeFiles.class ? type.cast(disk) : part;
            }
        };
        LocalCluster cluster = LocalCluster.builder()
                .nodes(nodes)
                .shards(1)
                .customize((i, builder) -> TestSettings.environment(builder, i == 0 ? machine : NodeEnvironment.REAL))
                .startAndAwaitReady();
        cluster.transferLeadership(0, 0);
        // After these writes, the event loop syncs the log itself, unless the real disk is slow.
        for (int i = 0; i < 200; i++) {
            cluster.store(0).put(KEY, Bytes.utf8("before"));
        }
        return cluster;
    }

    private static Readiness readiness(ElastickvNode node) {
        return node.cluster().readiness(node.name(), TIMEOUT);
    }

    private static void awaitVerdict(ElastickvNode node) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(readiness(node).missing()).anyMatch(why -> why.contains(OWN_DISK)));
        assertThat(node.cluster().status().outage().orElseThrow()).contains(OWN_DISK);
        assertThat(node.cluster().status().problems().get(0)).contains(OWN_DISK);
        assertThatThrownBy(() -> node.awaitReady(Duration.ofMillis(1))).hasMessageContaining(OWN_DISK);
    }

    private void assertRecovers(ElastickvNode node) {
        disk.open();
        await().atMost(PATIENCE).until(() -> readiness(node).isReady());
        node.store().put(KEY, Bytes.utf8("after"));
        assertThat(node.store().get(KEY).orElseThrow().value()).isEqualTo(Bytes.utf8("after"));
    }

    @Test
    void aSingleNodeEndsItsCallsAndNamesItsDisk() {
        try (LocalCluster cluster = start(1)) {
            KeyValueStore store = cluster.store(0).withTimeout(TIMEOUT);
            disk.shut();
            try {
                CompletableFuture<?> asynchronous = store.async().put(KEY, KEY);
                await().atMost(PATIENCE).until(asynchronous::isCompletedExceptionally);
                awaitVerdict(cluster.node(0));
                assertThatThrownBy(() -> store.put(KEY, KEY))
                        .isInstanceOf(ElastickvException.class)
                        .hasMessageContaining(OWN_DISK);
                assertRecovers(cluster.node(0));
            } finally {
                disk.open();
            }
        }
    }

    @Test
    void theHealthyNodesServeAndAreNotBlamed() {
        try (LocalCluster cluster = start(3)) {
            disk.shut();
            try {
                CompletableFuture<?> first =
                        cluster.store(0).withTimeout(TIMEOUT).async().put(KEY, KEY);
                await().atMost(PATIENCE).until(first::isDone);
                awaitVerdict(cluster.node(0));

                cluster.store(1).withTimeout(PATIENCE).put(KEY, Bytes.utf8("during"));
                assertThat(cluster.store(0).get(KEY).orElseThrow().value()).isEqualTo(Bytes.utf8("during"));
                assertThat(cluster.node(0).cluster().nodes()).allMatch(node -> node.state() == NodeInfo.State.UP);
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(
                                        cluster.node(1).cluster().status().problems())
                                .contains("Nodes whose disk completes no writes: n0."));
                assertThat(readiness(cluster.node(1)).isReady()).isTrue();
                assertRecovers(cluster.node(0));
            } finally {
                disk.open();
            }
        }
    }
}
