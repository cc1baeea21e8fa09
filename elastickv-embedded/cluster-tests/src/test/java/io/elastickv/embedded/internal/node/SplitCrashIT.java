package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.node.SplitCluster.PATIENCE;
import static io.elastickv.embedded.internal.node.SplitCluster.assertCounts;
import static io.elastickv.embedded.internal.node.SplitCluster.awaitSafe;
import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static io.elastickv.embedded.internal.node.SplitCluster.split;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.replicas.directory.CheckedText;
import io.elastickv.embedded.internal.replicas.directory.HeldReplicas;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests recovery from a crash at each step of a split. The tests correspond to the rows of the table in ADR 0013. */
@Tag("ci")
final class SplitCrashIT {

    private static final int BORDER = 6000;

    private LocalCluster cluster;
    private Map<String, AtomicLong> counts;

    @BeforeEach
    void start() {
        cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady();
        load(200);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void load(int increments) {
        SplitLoad load = new SplitLoad(() -> nodes(cluster), 2);
        load.awaitProgress(increments);
        Map<String, AtomicLong> more = load.stop();
        if (counts != null) {
            counts.forEach((key, count) ->
                    more.computeIfAbsent(key, any -> new AtomicLong()).addAndGet(count.get()));
        }
        counts = more;
    }

    private EmbeddedNode node() {
        return SplitCluster.node(cluster, 0);
    }

    private void splitShard() {
        split(cluster, 0, 1, BORDER, 1);
    }

    private void awaitChild() {
        Awaitility.await()
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> node().hosts().containsKey(1));
    }

    private void restart() {
        cluster.restart(0);
    }

    private void assertAllIsThere() {
        awaitSafe(cluster, 0, 1);
        assertCounts(cluster, counts);
        load(50);
        assertCounts(cluster, counts);
    }

    /** Changes the directory's record of its replicas. No node may have the directory open. */
    private void rewrite(UnaryOperator<HeldReplicas> change) throws IOException {
        CheckedText.replace(
                cluster.directoryOf(0), HeldReplicas.FILE, change.apply(held()).toText());
    }

    /** Returns the directory's record of its replicas. */
    private HeldReplicas held() throws IOException {
        return HeldReplicas.ofLines(CheckedText.read(
                cluster.directoryOf(0).resolve(HeldReplicas.FILE),
                HeldReplicas.KIND,
                HeldReplicas.VERSION,
                HeldReplicas.NEWEST_VERSION,
                ""));
    }

    private SplitOrigin origin() throws IOException {
        ClusterLayout layout =
                ClusterLayout.ofText(Files.readString(cluster.directoryOf(0).resolve("layout")));
        SplitOrigin parent = SplitOrigin.formed(layout, layout.placements().get(0));
        return new SplitOrigin(1, 0, 2, List.of(new SlotRange(BORDER, 16383)), parent.members());
    }

    /** The node crashes so soon after applying the split that it has not started to create the child replica. */
    @Test
    void afterTheApply() {
        node().storage().splitOffs().live((parent, task) -> task.run(), shard -> {}, (parent, index) -> false);
        splitShard();
        assertThat(node().hosts()).doesNotContainKey(1);
        cluster.stop(0);
        restart();
        awaitChild();
        assertAllIsThere();
    }

    /**
     * At startup, replaying a split in the parent shard's log creates the child replica. The node must add that child
     * to its saved list of replicas, because the parent's log may be truncated before the next start.
     */
    @Test
    void afterTheNewLogHasBegunAndBeforeTheReplicaIsNoted() throws IOException {
        splitShard();
        awaitChild();
        load(100);
        cluster.stop(0);
        delete(cluster.directoryOf(0).resolve("checkpoints").resolve("1"));
        rewrite(held -> {
            SortedMap<Integer, ReplicaKey> before = new TreeMap<>(held.held());
            before.remove(1);
            return new HeldReplicas(held.clusterId(), held.nodeId(), before, new TreeMap<>(), held.removed());
        });
        restart();
        awaitChild();
        assertThat(held().splitOrigins()).containsKey(1);
        assertAllIsThere();
    }

    @Test
    void afterTheReplicaIsNoted() throws IOException {
        node().storage().splitOffs().live((parent, task) -> task.run(), shard -> {}, (parent, index) -> false);
        splitShard();
        cluster.stop(0);
        SplitOrigin origin = origin();
        rewrite(held -> held.with(origin, held.key(0)));
        restart();
        awaitChild();
        assertAllIsThere();
    }

    @Test
    void afterTheReplicaIsNotedAndTheSplitIsNotKnownToBeCommitted() throws IOException {
        cluster.stop(0);
        SplitOrigin origin = origin();
        rewrite(held -> held.with(origin, held.key(0)));
        restart();
        assertThat(node().hosts()).as("it has no beginning yet").doesNotContainKey(1);
        SplitCluster.leader(cluster, 0);
        splitShard();
        awaitChild();
        assertAllIsThere();
    }

    @Test
    void afterTheNewLogHasBegun() throws IOException {
        splitShard();
        awaitChild();
        load(100);
        cluster.stop(0);
        // Simulates a crash before the child's first checkpoint.
        delete(cluster.directoryOf(0).resolve("checkpoints").resolve("1"));
        restart();
        assertAllIsThere();
    }

    @Test
    void afterTheNewShardHasACheckpoint() {
        splitShard();
        awaitChild();
        awaitSafe(cluster, 0, 1);
        // A restart loads no checkpoint that has only the state of the split, which the parent's log provides too.
        long splitAt = node().hosts().get(0).group().status().appliedIndex();
        Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(20)).until(() -> {
            load(10);
            node().storage().checkpoints().require(1);
            return node().hosts().get(1).group().status().checkpoints().stream()
                    .anyMatch(checkpoint -> checkpoint.index() > splitAt);
        });
        load(100);
        cluster.stop(0);
        restart();
        assertThat(node().hosts().get(1).checkpoints().isSound()).isTrue();
        assertAllIsThere();
    }

    @Test
    void afterTheParentHasACheckpointToo() {
        splitShard();
        awaitChild();
        awaitSafe(cluster, 0, 1);
        long splitAt = node().hosts().get(0).group().status().appliedIndex();
        Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(20)).until(() -> {
            load(10);
            node().storage().checkpoints().require(0);
            return node().hosts().get(0).group().status().firstIndex() > splitAt;
        });
        cluster.stop(0);
        restart();
        assertThat(node().hosts().get(0).stateMachine().unsafeChildren()).isEmpty();
        assertAllIsThere();
    }

    @Test
    void afterTheNewShardWasRemovedAgain() throws IOException {
        splitShard();
        awaitChild();
        cluster.stop(0);
        rewrite(held -> held.without(1, 5));
        restart();
        assertThat(node().hosts()).doesNotContainKey(1);
        assertThat(node().hosts().get(0).stateMachine().unsafeChildren()).isEmpty();
        assertThat(node().hosts().get(0).stateMachine().ownership().slots().last())
                .isEqualTo(BORDER - 1);
    }

    @Test
    void theParentGetsNoCheckpointBeforeTheNewShardHasOne() {
        node().storage().splitOffs().live((parent, task) -> task.run(), shard -> {}, (parent, index) -> false);
        splitShard();
        long splitAt = node().hosts().get(0).group().status().appliedIndex();
        node().storage().checkpoints().require(0);
        pollCheckpoints();
        pollCheckpoints();
        assertThat(node().hosts().get(0).group().status().checkpoints())
                .allMatch(checkpoint -> checkpoint.index() < splitAt);
        cluster.stop(0);
        restart();
        assertAllIsThere();
    }

    private static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return; // The directory is created with the first checkpoint.
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private void pollCheckpoints() {
        CompletableFuture.runAsync(node().storage().checkpoints()::poll, node().threads::control)
                .join();
    }
}
