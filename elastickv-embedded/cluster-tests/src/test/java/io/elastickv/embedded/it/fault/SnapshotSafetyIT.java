package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.NodeMetrics;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.CounterLoad;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.TestSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks, through client operations over real channels, that snapshots and checkpoints never lose or repeat writes.
 * {@link ReplicationSafetyIT} covers reads, retries and failover.
 */
@Timeout(180)
@Tag("ci")
final class SnapshotSafetyIT {

    private static final Bytes KEY = Bytes.utf8("key");

    private static Bytes number(int i) {
        return Bytes.utf8("" + i);
    }

    /** Starts a cluster that writes checkpoints so often that an absent replica soon needs a snapshot. */
    private static LocalCluster withCheckpoints() {
        return LocalCluster.builder()
                .shards(1)
                .requestTimeout(Duration.ofSeconds(30))
                .customize(
                        (i, builder) -> TestSettings.segmentBytes(builder.checkpoints(16 << 10, 512 << 10), 128 << 10))
                .startAndAwaitReady();
    }

    private static NodeMetrics counts(LocalCluster cluster, int member) {
        return cluster.node(member).metrics();
    }

    /** Writes until the other replicas have compacted their logs beyond the last entry of replica {@code away}. */
    private static void leaveBehind(LocalCluster cluster, int away) {
        int present = (away + 1) % 3;
        // First wait until the other nodes have noticed that the node is away. Entries that the leader sends before
        // then could be retransmitted to the node later.
        for (int other : List.of(present, (away + 2) % 3)) {
            Awaitility.await("the absence is noticed")
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> cluster.node(other).cluster().nodes().stream()
                            .noneMatch(node -> node.name().equals(LocalCluster.nameOf(away))
                                    && node.state() == NodeInfo.State.UP));
        }
        long before = counts(cluster, present).checkpointsWritten();
        Awaitility.await("checkpoints").atMost(Duration.ofSeconds(30)).until(() -> {
            for (int i = 0; i < 50; i++) {
                cluster.store(present).put(Bytes.utf8("fill" + i), Bytes.copyOf(new byte[2000]));
            }
            return counts(cluster, present).checkpointsWritten() >= before + 4
                    && counts(cluster, (away + 2) % 3).checkpointsWritten() >= before + 4;
        });
    }

    private static void awaitInstalled(LocalCluster cluster, int member) {
        Awaitility.await("a snapshot is installed")
                .atMost(Duration.ofSeconds(30))
                .until(() -> counts(cluster, member).snapshotsInstalled() > 0);
    }

    private static long localCounter(LocalCluster cluster, int member) {
        return cluster.store(member)
                .get(KEY, ReadConsistency.local())
                .map(value -> Long.parseLong(value.value().toUtf8()))
                .orElse(0L);
    }

    /** A late or duplicate snapshot must not roll a follower back behind entries that it has acknowledged. */
    @Test
    void installingSnapshotsNeverRollsAFollowerBack() {
        try (LocalCluster cluster = withCheckpoints()) {
            int away = (cluster.awaitLeaderOf(0) + 1) % 3;
            int present = (away + 1) % 3;
            AtomicBoolean stop = new AtomicBoolean();
            AtomicReference<String> wentBack = new AtomicReference<>();
            Thread watcher = new Thread(() -> {
                long seen = 0;
                while (!stop.get()) {
                    long now = localCounter(cluster, away);
                    if (now < seen) {
                        wentBack.set("from " + seen + " to " + now);
                    }
                    seen = now;
                }
            });
            watcher.start();
            for (int round = 0; round < 3; round++) {
                for (int i = 0; i < 20; i++) {
                    cluster.store(present).increment(KEY, 1);
                }
                cluster.isolate(away);
                leaveBehind(cluster, away);
                cluster.heal();
                long last = cluster.store(present).increment(KEY, 1);
                Awaitility.await("n" + away + " has " + last)
                        .atMost(Duration.ofSeconds(30))
                        .until(() -> localCounter(cluster, away) >= last);
            }
            stop.set(true);
            join(watcher);
            assertThat(wentBack.get()).isNull();
            assertThat(counts(cluster, away).snapshotsInstalled()).isPositive();
        }
    }

    private static void join(Thread thread) {
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A failed snapshot installation must leave the follower's previous state intact. */
    @Test
    void aSnapshotThatCannotBeStoredLeavesTheOldStateServing() throws IOException {
        try (LocalCluster cluster = withCheckpoints()) {
            int away = (cluster.awaitLeaderOf(0) + 1) % 3;
            int present = (away + 1) % 3;
            cluster.store(present).put(KEY, number(7));
            Awaitility.await().until(() -> localCounter(cluster, away) == 7);
            cluster.isolate(away);
            leaveBehind(cluster, away);
            Path checkpoints = cluster.directoryOf(away).resolve("checkpoints").resolve("0");
            Path aside = checkpoints.resolveSibling("aside");
            Files.move(checkpoints, aside);
            Files.createFile(checkpoints); // No checkpoint can be stored below a regular file.
            cluster.heal();
            cluster.store(present).put(KEY, number(8));
            Awaitility.await("another replica serves a snapshot")
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> counts(cluster, present).snapshotsServed()
                                    + counts(cluster, (away + 2) % 3).snapshotsServed()
                            > 0);
            assertThat(localCounter(cluster, away)).isEqualTo(7);
            assertThat(cluster.node(away).cluster().shards().get(0).state()).isEqualTo(ShardInfo.State.SERVING);
            Files.delete(checkpoints);
            Files.move(aside, checkpoints);
            awaitInstalled(cluster, away);
            Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> localCounter(cluster, away) == 8);
        }
    }

    /**
     * A node can crash after writing a checkpoint but before truncating the log. At the restart, the node must not
     * replay the entries that the checkpoint already contains.
     */
    @Test
    void entriesInACheckpointAreNotAppliedAgainAfterARestart() {
        try (LocalCluster cluster = withCheckpoints()) {
            long expected = 0;
            for (int round = 0; round < 4; round++) {
                for (int i = 0; i < 200; i++) {
                    expected = cluster.store(i % 3).increment(KEY, 1);
                }
                assertThat(expected).isEqualTo((round + 1) * 200L);
                for (int i = 0; i < 3; i++) {
                    cluster.crash(i);
                }
                for (int i = 0; i < 3; i++) {
                    cluster.restart(i);
                }
                cluster.awaitReady();
                long value = expected;
                for (int i = 0; i < 3; i++) {
                    int member = i;
                    assertThat(cluster.store(i).get(KEY).map(v -> v.value().toUtf8()))
                            .contains("" + value);
                    Awaitility.await().until(() -> localCounter(cluster, member) == value);
                }
            }
            assertThat(counts(cluster, 0).checkpointsFailed()).isZero();
        }
    }

    /** A follower that lags beyond the start of the log must catch up from a snapshot while the load continues. */
    @Test
    void aSurvivorThatNeedsASnapshotCatchesUpUnderLoad() {
        long seed = System.nanoTime();
        try (LocalCluster cluster = withCheckpoints()) {
            int leader = cluster.awaitLeaderOf(0);
            int lagging = (leader + 1) % 3;
            int good = (leader + 2) % 3;
            cluster.isolate(lagging);
            leaveBehind(cluster, lagging);
            try (CounterLoad load =
                    new CounterLoad(() -> List.of(cluster.node(good)), seed, 6, 3, Duration.ofSeconds(20))) {
                load.awaitProgress(50);
                cluster.heal();
                cluster.crash(leader);
                Duration pause = load.awaitProgress(50);
                System.out.println("a leader crashed while a follower needed a snapshot: writes resumed after "
                        + pause.toMillis() + " ms");
                awaitInstalled(cluster, lagging);
                load.stopAndVerify("survivor without state, seed " + seed);
            }
        }
    }
}
