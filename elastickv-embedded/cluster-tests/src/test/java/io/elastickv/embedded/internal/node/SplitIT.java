package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.node.SplitCluster.assertCounts;
import static io.elastickv.embedded.internal.node.SplitCluster.awaitSafe;
import static io.elastickv.embedded.internal.node.SplitCluster.leader;
import static io.elastickv.embedded.internal.node.SplitCluster.node;
import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static io.elastickv.embedded.internal.node.SplitCluster.split;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.raft.FailedGroups;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests splits on real nodes, under load, across crashes, and with members that were down during the split. */
final class SplitIT {

    @Test
    void aShardIsSplitAgainAndAgainUnderLoad() {
        try (LocalCluster cluster = LocalCluster.builder().shards(1).startAndAwaitReady();
                SplitLoad load = new SplitLoad(() -> nodes(cluster), 6)) {
            load.awaitProgress(200);
            load.takeLongestMillis();
            split(cluster, 0, 1, 8192, 1);
            load.awaitProgress(500);
            split(cluster, 1, 2, 12288, 2);
            split(cluster, 0, 2, 100, 3);
            split(cluster, 2, 3, 16383, 4);
            load.awaitProgress(500);
            System.out.println("the longest pause: " + load.takeLongestMillis() + " ms");
            Map<String, AtomicLong> counts = load.stop();
            awaitSafe(cluster, 0, 1, 2, 3, 4);
            assertCounts(cluster, counts);
            assertThat(SplitCluster.owned(cluster, 2)).satisfies(owned -> {
                assertThat(owned.epoch()).isEqualTo(4);
                assertThat(owned.slots()).containsExactly(new SlotRange(12288, 16382));
            });
            for (int i = 0; i < 3; i++) {
                cluster.crash(i);
            }
            for (int i = 0; i < 3; i++) {
                cluster.restart(i);
            }
            awaitSafe(cluster, 0, 1, 2, 3, 4);
            assertCounts(cluster, counts);
        }
    }

    @Test
    void allNodesCrashRightAfterASplit() {
        try (LocalCluster cluster = LocalCluster.builder().shards(1).startAndAwaitReady()) {
            SplitLoad load = new SplitLoad(() -> nodes(cluster), 4);
            load.awaitProgress(200);
            Map<String, AtomicLong> counts = load.stop();
            for (int round = 0; round < 4; round++) {
                split(cluster, 0, 1 + round, 8192 >> round, 1 + round);
                for (int i = 0; i < 3; i++) {
                    cluster.crash(i);
                }
                for (int i = 0; i < 3; i++) {
                    cluster.restart(i);
                }
            }
            awaitSafe(cluster, 0, 1, 2, 3, 4);
            assertCounts(cluster, counts);
        }
    }

    @Test
    void aMemberThatWasAwayComesToHaveTheNewShard() {
        try (LocalCluster cluster = LocalCluster.builder().shards(1).startAndAwaitReady()) {
            SplitLoad load = new SplitLoad(() -> nodes(cluster), 4);
            load.awaitProgress(100);
            int away = (LocalCluster.numberOf(leader(cluster, 0).name()) + 1) % 3;
            cluster.crash(away);
            load.awaitProgress(100);
            split(cluster, 0, 1, 5000, 1);
            load.awaitProgress(300);
            Map<String, AtomicLong> counts = load.stop();
            cluster.restart(away);
            awaitSafe(cluster, 0, 1);
            assertCounts(cluster, counts);
        }
    }

    /**
     * The new replica usually fails before writing its first checkpoint. At that time, the only local source of the
     * replica's initial state is the parent shard's log.
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aReplicaThatFailsRightAfterTheSplitComesBackWithoutARestart(int count) {
        try (LocalCluster cluster =
                LocalCluster.builder().nodes(count).shards(1).startAndAwaitReady()) {
            SplitLoad load = new SplitLoad(() -> nodes(cluster), 4);
            load.awaitProgress(200);
            EmbeddedNode other =
                    node(cluster, (LocalCluster.numberOf(leader(cluster, 0).name()) + 1) % count);
            CompletableFuture<ShardHost> failing = CompletableFuture.supplyAsync(() -> {
                ShardHost born = Awaitility.await("the new shard on " + other.name())
                        .atMost(SplitCluster.PATIENCE)
                        .pollInterval(Duration.ofMillis(1))
                        .until(() -> other.hosts().get(1), Objects::nonNull);
                born.loop().execute(() -> FailedGroups.fail(born.group()));
                return born;
            });
            split(cluster, 0, 1, 5000, 1);
            ShardHost child = failing.join();
            load.awaitProgress(200);
            Map<String, AtomicLong> counts = load.stop();
            Awaitility.await("another replica")
                    .atMost(SplitCluster.PATIENCE)
                    .until(() -> other.hosts().get(1) != child);
            awaitSafe(cluster, 0, 1);
            assertCounts(cluster, counts);
        }
    }

    /**
     * A member is down during a split, and the other members truncate their logs. The member therefore never applies
     * the split's log entry. Instead, the member receives a snapshot of the parent shard that was taken after the
     * split.
     */
    @Test
    void aMemberThatMissedTheSplitIsGivenTheNewShard() {
        try (LocalCluster cluster = LocalCluster.builder()
                .shards(1)
                .customize((i, builder) -> builder.checkpoints(64 << 10, 1 << 20))
                .startAndAwaitReady()) {
            SplitLoad load = new SplitLoad(() -> nodes(cluster), 4);
            load.awaitProgress(100);
            int away = (LocalCluster.numberOf(leader(cluster, 0).name()) + 1) % 3;
            cluster.crash(away);
            load.awaitProgress(100);
            split(cluster, 0, 1, 5000, 1);
            for (EmbeddedNode node : nodes(cluster)) {
                awaitCheckpointAfter(load, node, 0);
            }
            Map<String, AtomicLong> counts = load.stop();
            EmbeddedNode survivor = node(cluster, (away + 1) % 3);
            survivor.hosts().keySet().forEach(cluster::keepLeader);
            long termsBefore = sumOfTerms(survivor);
            cluster.restart(away);
            awaitSafe(cluster, 0, 1);
            assertCounts(cluster, counts);
            long installed = Awaitility.await("a snapshot of each shard")
                    .atMost(SplitCluster.PATIENCE)
                    .until(() -> node(cluster, away).metrics().snapshotsInstalled(), count -> count >= 2);
            // Each shard needs one snapshot, and the catalog may need one. Only an election justifies another snapshot,
            // because the new leader may discard the entries that follow its predecessor's snapshot.
            long elections = sumOfTerms(survivor) - termsBefore;
            assertThat(installed).as("snapshots after %d elections", elections).isBetween(2L, 3 + elections);
            for (int i = 0; i < 3; i++) {
                cluster.crash(i);
            }
            for (int i = 0; i < 3; i++) {
                cluster.restart(i);
            }
            awaitSafe(cluster, 0, 1);
            assertCounts(cluster, counts);
        }
    }

    private static long sumOfTerms(EmbeddedNode node) {
        return node.hosts().values().stream()
                .mapToLong(host -> host.group().status().term())
                .sum();
    }

    /**
     * Waits until a shard has discarded all log entries that exist now. The wait can be long, because the shard may
     * keep its log for 30 s for a replica that has just fetched a snapshot.
     */
    private static void awaitCheckpointAfter(SplitLoad load, EmbeddedNode node, int shard) {
        long end = node.hosts().get(shard).group().status().lastIndex();
        Awaitility.await("the log of shard " + shard + " on " + node.name())
                .atMost(Duration.ofSeconds(50))
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> {
                    ShardHost host = node.hosts().get(shard);
                    node.storage().checkpoints().require(shard);
                    load.awaitProgress(20);
                    assertThat(host.group().status().firstIndex())
                            .as(
                                    "%s, unsafe: %s",
                                    host.group().status(), host.stateMachine().unsafeChildren())
                            .isGreaterThan(end);
                });
    }
}
