package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests real nodes whose shards are quiescent, which means that they have been idle long enough to stop their
 * heartbeats.
 */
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
        assertThat(cluster.node(follower).cluster().replicas(0, PATIENCE))
                .hasSize(3)
                .allSatisfy(replica -> assertThat(replica.sinceLastContact()).isLessThan(idle));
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
}
