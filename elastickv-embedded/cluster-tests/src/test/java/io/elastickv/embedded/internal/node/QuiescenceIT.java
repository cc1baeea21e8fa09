package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ReplicaInfo;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests real nodes with quiescent shards. A shard becomes quiescent, and stops sending heartbeats, after being idle for
 * long enough.
 */
@Tag("ci")
class QuiescenceIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration ELECTION = Duration.ofMillis(500);
    private static final Bytes KEY = Bytes.utf8("key");

    private final LocalCluster cluster = LocalCluster.builder()
            .shards(1)
            .electionTimeout(ELECTION)
            .requestTimeout(PATIENCE)
            .startAndAwaitReady();
    private int leader;
    private int follower;

    @BeforeEach
    void anIdleShard() {
        cluster.store(0).increment(KEY, 1);
        awaitQuiescence(Duration.ZERO);
        leader = cluster.awaitLeaderOf(KEY);
        follower = (leader + 1) % 3;
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void awaitQuiescence(Duration lasting) {
        await().atMost(PATIENCE)
                .during(lasting)
                .until(() -> nodes(cluster).stream()
                        .allMatch(node -> node.hosts().get(0).group().isQuiescent()));
    }

    @Test
    void replicasAreNotReportedAsSilent() {
        Duration idle = ELECTION.multipliedBy(4);
        awaitQuiescence(idle);
        ClusterView view = cluster.node(follower).cluster();

        long startNanos = System.nanoTime();
        List<ReplicaInfo> replicas = view.replicas(0, PATIENCE);
        if (System.nanoTime() - startNanos < ELECTION.toNanos() / 2) {
            assertContactWithin(idle, replicas);
        } else {
            // The call to replicas() was slow, so a follower may have stalled. If a follower does not answer within
            // half an election timeout, the leader reports the follower as silent. Repeat the call until all followers
            // answer in time.
            await().atMost(PATIENCE).untilAsserted(() -> assertContactWithin(idle, view.replicas(0, PATIENCE)));
        }
    }

    private static void assertContactWithin(Duration time, List<ReplicaInfo> replicas) {
        assertThat(replicas)
                .hasSize(3)
                .allSatisfy(replica -> assertThat(replica.sinceLastContact()).isLessThan(time));
    }

    @Test
    void aLeaderThatIsCutOffIsReplacedWithoutAnybodyAsking() {
        cluster.isolate(leader);
        cluster.awaitLeaderAmong(0, Set.of(follower, (leader + 2) % 3));
        assertThat(cluster.store(follower).increment(KEY, 1)).isEqualTo(2);
        cluster.heal();
        awaitQuiescence(Duration.ZERO);
    }

    @Test
    void aLeaderThatEndsWhileItsNodeGoesOnIsReplaced() {
        ShardHost host = nodes(cluster).get(leader).hosts().get(0);
        CompletableFuture.runAsync(host.group()::close, host.loop()).join();
        assertThat(cluster.store(follower).increment(KEY, 1)).isEqualTo(2);
    }

    @Test
    void theCatalogOfAnIdleClusterBecomesQuiescentAndStillReplacesItsLeader() {
        await().atMost(PATIENCE.multipliedBy(2))
                .during(Duration.ofSeconds(3))
                .until(() -> nodes(cluster).stream()
                        .allMatch(
                                node -> node.hosts().get(Catalog.GROUP).group().isQuiescent()));
        String name = nodes(cluster)
                .get(0)
                .hosts()
                .get(Catalog.GROUP)
                .group()
                .status()
                .leader();
        int old = nodes(cluster).stream().map(EmbeddedNode::name).toList().indexOf(name);

        cluster.isolate(old);

        ShardHost other = nodes(cluster).get((old + 1) % 3).hosts().get(Catalog.GROUP);
        await().atMost(PATIENCE)
                .untilAsserted(() ->
                        assertThat(other.group().status().leader()).isNotNull().isNotEqualTo(name));
    }
}
