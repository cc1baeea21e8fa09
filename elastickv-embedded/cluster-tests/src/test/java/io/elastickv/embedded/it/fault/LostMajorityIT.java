package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.LostMajority;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.LossWitness;
import io.elastickv.embedded.internal.node.NodeInspection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that an operator can recover the cluster from the last node after two of three nodes have lost their data. */
@SuppressWarnings("deprecation") // Uses the API of release 0.0.1 on purpose.
@Tag("ci")
class LostMajorityIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final List<String> GROUPS = List.of("shard 0", "shard 1", "the catalog");

    private static LocalCluster start() {
        return LocalCluster.builder().shards(2).drivesPlacement().startAndAwaitReady();
    }

    private static void put(LocalCluster cluster, int via, String prefix) {
        KeyValueStore store = cluster.store(via).withTimeout(PATIENCE);
        for (int i = 0; i < 20; i++) {
            store.put(Bytes.utf8(prefix + i), Bytes.utf8(prefix));
        }
    }

    /**
     * Puts a value and waits until the first node has the value. Any two replicas suffice to acknowledge a write, so
     * without the wait the surviving first node might miss the last writes.
     */
    private static void putAndAwaitOnFirstNode(LocalCluster cluster, String prefix) {
        put(cluster, 0, prefix);
        await().atMost(PATIENCE)
                .until(() -> IntStream.range(0, 20)
                        .allMatch(i -> cluster.store(0)
                                .get(Bytes.utf8(prefix + i), ReadConsistency.local())
                                .isPresent()));
    }

    private static long found(LocalCluster cluster, int via, String prefix) {
        KeyValueStore store = cluster.store(via).withTimeout(PATIENCE);
        long found = 0;
        for (int i = 0; i < 20; i++) {
            Optional<String> value =
                    store.get(Bytes.utf8(prefix + i)).map(any -> any.value().toUtf8());
            found += value.equals(Optional.of(prefix)) ? 1 : 0;
        }
        return found;
    }

    private static void awaitReplicasEverywhere(LocalCluster cluster) {
        await().atMost(PATIENCE).ignoreException(UnavailableException.class).untilAsserted(() -> {
            for (int i = 0; i < cluster.size(); i++) {
                assertThat(cluster.node(0)
                                .cluster()
                                .readiness(LocalCluster.nameOf(i), Duration.ofSeconds(2))
                                .missing())
                        .isEmpty();
            }
        });
    }

    /**
     * Shard 0 has replicas on the nodes n0 to n2, shard 1 on n1 to n3, and shard 2 on n2 to n4. The catalog, which
     * stores the cluster's layout, has replicas on all nodes.
     */
    @Test
    void eachShardGoesOnFromWhatIsLeftOfIt() {
        try (LocalCluster cluster = LocalCluster.builder().nodes(5).shards(3).startAndAwaitReady()) {
            put(cluster, 0, "before");
            for (int i : List.of(2, 3, 4)) {
                cluster.crash(i);
            }
            ClusterView view = cluster.node(1).cluster();
            List<LostMajority> lost = await().atMost(PATIENCE)
                    .ignoreException(InvalidRequestException.class) // Rejected until the nodes are detected as down.
                    .until(() -> view.goOnWithout(Set.of("n2", "n3", "n4"), PATIENCE), found -> true);
            assertThat(lost).extracting(LostMajority::shard).containsExactly("shard 1", "shard 2", "the catalog");
            assertThat(lost.get(0).survivor()).contains("n1");
            assertThat(lost.get(1).survivor()).isEmpty();
            assertThat(lost.get(1).loss()).contains("no replica survives").contains("Restore a backup");
            for (int i : List.of(0, 1)) {
                cluster.awaitLeaderOf(i);
                Bytes key = keyOf(cluster, i);
                cluster.store(0).withTimeout(PATIENCE).put(key, key);
                assertThat(cluster.store(1).get(key)).isPresent();
            }
            assertThat(view.loads(PATIENCE).nodes()).isNotNull(); // The catalog leader responds.
        }
    }

    @Test
    void whoWasInterruptedGoesOnWhenItIsAskedAgain() {
        try (LocalCluster cluster = start()) {
            putAndAwaitOnFirstNode(cluster, "before");
            cluster.crash(1);
            cluster.crash(2);
            cluster.stop(0);
            NodeInspection.interruptGoingOnAlone(cluster.directoryOf(0), "n0");
            ClusterView last = cluster.restart(0).cluster();
            assertThat(last.goOnWithout(Set.of("n1", "n2"), PATIENCE)).hasSameSizeAs(GROUPS);
            assertThat(found(cluster, 0, "before")).isEqualTo(20);
            put(cluster, 0, "after");
        }
    }

    private static Bytes keyOf(LocalCluster cluster, int shard) {
        return IntStream.range(0, 1_000)
                .mapToObj(i -> Bytes.utf8("k" + i))
                .filter(key -> cluster.shardOf(key) == shard)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void whoWasGivenUpAndComesBackWithItsDataIsRefused() {
        try (LocalCluster cluster = start()) {
            putAndAwaitOnFirstNode(cluster, "before");
            LossWitness.prepare(cluster);
            cluster.isolate(0);
            LossWitness witness = LossWitness.write(cluster.node(1));
            put(cluster, 1, "later"); // Acknowledged by the two nodes that will be lost.
            cluster.crash(1);
            cluster.crash(2);
            cluster.heal();
            ClusterView last = cluster.node(0).cluster();
            await().atMost(PATIENCE)
                    .until(() -> last.nodes().stream()
                                    .filter(node -> node.state() == NodeInfo.State.DOWN)
                                    .count()
                            == 2);
            assertThatThrownBy(() -> last.lostMajorities(Set.of("n1"), Duration.ofSeconds(1)))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("nodes [n2] do not answer");
            assertThatThrownBy(() -> last.goOnWithout(Set.of("n0"), PATIENCE))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("it is not lost");

            List<LostMajority> lost = last.goOnWithout(Set.of("n1", "n2"), PATIENCE);
            assertThat(lost).extracting(LostMajority::shard).containsExactlyElementsOf(GROUPS);
            cluster.awaitReady(PATIENCE);
            assertThat(found(cluster, 0, "before")).isEqualTo(20);
            assertThat(found(cluster, 0, "later")).isZero();
            put(cluster, 0, "after");
            cluster.stop(0);
            cluster.restart(0);
            witness.assertIsToldBy(cluster.node(0));
            assertThat(found(cluster, 0, "after")).isEqualTo(20);

            // Restart nodes 1 and 2 at the same time. Together they are a majority of the old cluster, but they must
            // still refuse to serve.
            List.of(1, 2).parallelStream().forEach(cluster::restart);
            for (int i : List.of(1, 2)) {
                ElastickvNode old = cluster.node(i);
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThatThrownBy(() -> old.awaitReady(PATIENCE))
                                .hasMessageContaining(
                                        "was abandoned when the cluster was told to continue without it"));
                cluster.stop(i);
                cluster.wipe(i);
            }
            assertThat(found(cluster, 0, "after")).isEqualTo(20);
            cluster.restart(1);
            cluster.restart(2);
            awaitReplicasEverywhere(cluster);
            assertThat(found(cluster, 1, "after")).isEqualTo(20);
        }
    }
}
