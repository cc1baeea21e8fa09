package io.elastickv.embedded.it.disposable;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlace;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests crashes and partitions of disposable nodes, up to the loss of all instances. */
@Tag("ci")
final class InstanceLossIT {

    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes BEFORE = Bytes.utf8("before");
    private static final Bytes AFTER = Bytes.utf8("after");

    @TempDir
    Path root;

    private static void awaitWrite(ElastickvNode node, Bytes value) {
        await().atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(ElastickvException.class)
                .untilAsserted(() -> node.store().put(KEY, value));
    }

    private static void awaitMembers(ElastickvNode node, List<ElastickvNode> members) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(node.cluster().nodes().stream()
                                .filter(NodeInfo::member)
                                .map(NodeInfo::name))
                        .containsExactlyInAnyOrderElementsOf(
                                members.stream().map(ElastickvNode::name).toList()));
    }

    private static boolean isReady(ElastickvNode node) {
        return node.cluster()
                .readiness(node.name(), Duration.ofSeconds(1))
                .missing()
                .isEmpty();
    }

    @Test
    void ofTwoInstancesOnlyTheOneThatReachesTheMeetingPlaceContinues() throws IOException {
        try (DisposableCluster cluster = new DisposableCluster(root, Elastickv::leaseReads)) {
            List<ElastickvNode> nodes = cluster.startReady(2);
            ElastickvNode winner = nodes.get(0);
            ElastickvNode loser = nodes.get(1);
            loser.store().put(KEY, BEFORE);
            cluster.blind(loser);
            cluster.isolate(loser);
            await().atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(ElastickvException.class)
                    .untilAsserted(() -> assertThat(winner.store().get(KEY).map(VersionedValue::value))
                            .contains(BEFORE));
            awaitWrite(winner, AFTER);

            cluster.heal(loser);
            cluster.isolate(loser);
            assertThatThrownBy(() -> loser.store().get(KEY)).isInstanceOf(ElastickvException.class);
            awaitMembers(winner, List.of(winner));
            await().atMost(PATIENCE).until(() -> !isReady(loser));

            cluster.heal(loser);
            awaitMembers(winner, nodes);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(winner.cluster().shards())
                            .allSatisfy(shard -> assertThat(shard.replicas()).hasSize(2)));
            await().atMost(PATIENCE).until(() -> isReady(loser));

            cluster.crash(winner);
            await().atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(ElastickvException.class)
                    .untilAsserted(() -> assertThat(loser.store().get(KEY).map(VersionedValue::value))
                            .contains(AFTER));
            assertThat(cluster.record()).contains("losses=0");
        }
    }

    @Test
    void aCrashedInstanceLeavesNothingBehindAndTheLastOneResumesItsDirectory() throws IOException {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> {})) {
            List<ElastickvNode> nodes = cluster.startReady(3);
            nodes.get(0).store().put(KEY, BEFORE);
            cluster.crash(nodes.get(0));
            awaitMembers(nodes.get(1), nodes.subList(1, 3));
            cluster.stop(List.of(nodes.get(1)));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(cluster.record()).containsOnlyOnce("instance="));

            String last = nodes.get(2).name();
            cluster.crash(nodes.get(2));
            ElastickvNode resumed = cluster.start(last, cluster.directoryOf(last), builder -> {});
            resumed.awaitReady(PATIENCE);
            assertThat(resumed.store().get(KEY).map(VersionedValue::value)).contains(BEFORE);

            // This directory still believes that it is a member.
            String first = nodes.get(0).name();
            ElastickvNode returned = cluster.start(first, cluster.directoryOf(first), builder -> {});
            awaitMembers(resumed, List.of(resumed, returned));
            returned.awaitReady(PATIENCE);
            assertThat(returned.store().get(KEY).map(VersionedValue::value)).contains(BEFORE);
        }
    }

    @Test
    @Tag("extended")
    void theTemporaryDirectoryOfAReplacedInstanceIsDeleted() {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> builder.shards(1))) {
            Path left = root.resolve("elastickv-instance-1");
            ElastickvNode staying = cluster.startReady(1).get(0);
            ElastickvNode crashed = cluster.start("crashed", left, builder -> {});
            crashed.awaitReady(PATIENCE);
            cluster.crash(crashed);
            awaitMembers(staying, List.of(staying));
            assertThat(left).exists();

            cluster.start("next", root.resolve("elastickv-instance-2"), builder -> {});

            await().atMost(PATIENCE).untilAsserted(() -> assertThat(left).doesNotExist());
        }
    }

    @Test
    void aSurvivorStopsUntilAnOperatorAcceptsTheLossAndTheLostInstancesCannotReturn() {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> {})) {
            List<ElastickvNode> nodes = cluster.startReady(3);
            ElastickvNode survivor = nodes.get(0);
            survivor.store().put(KEY, BEFORE);
            assertThatThrownBy(() -> survivor.admin().acceptLoss(PATIENCE)).isInstanceOf(InvalidRequestException.class);
            for (ElastickvNode lost : nodes.subList(1, 3)) {
                cluster.blind(lost);
                cluster.isolate(lost);
            }
            await().atMost(PATIENCE)
                    .until(() -> !cluster.events(survivor, ClusterEvent.MajorityLost.class)
                            .isEmpty());
            assertThat(isReady(survivor)).isFalse();
            String advice = cluster.events(survivor, ClusterEvent.MajorityLost.class)
                    .get(0)
                    .description();
            assertThat(advice).contains("elastickv accept-loss --seeds ");

            String seed = advice.replaceFirst(".*--seeds (\\S+).*", "$1");
            try (ElastickvNode tool =
                    Elastickv.builder().name("tool").storageless().seeds(seed).start()) {
                assertThat(tool.admin().acceptLoss(PATIENCE))
                        .contains(nodes.get(1).name());
            }
            awaitWrite(survivor, AFTER);
            await().atMost(PATIENCE).until(() -> isReady(survivor));
            assertThat(cluster.events(survivor, ClusterEvent.LossAccepted.class))
                    .hasSize(1);
            assertThat(survivor.statistics().acceptedLosses()).isEqualTo(1);

            cluster.heal(nodes.get(1));
            await().atMost(PATIENCE)
                    .until(() -> !cluster.events(nodes.get(1), ClusterEvent.NodeFailed.class)
                            .isEmpty());
            assertThat(survivor.store().get(KEY).map(VersionedValue::value)).contains(AFTER);
        }
    }

    @Test
    void aRunningClusterOutlivesTheRestoreOfAnOldDump() throws IOException {
        try (DisposableCluster cluster =
                new DisposableCluster(root, builder -> builder.shards(1).generateSharedSecret())) {
            cluster.startReady(1).get(0).store().put(KEY, BEFORE);
            cluster.stop(cluster.running());
            String dump = cluster.record();
            ElastickvNode running = cluster.startReady(1).get(0);
            running.store().put(KEY, AFTER);

            MeetingPlace place = cluster.place();
            await().until(() ->
                    place.compareAndSet("cluster", place.read("cluster").orElseThrow(), dump));

            await().atMost(PATIENCE)
                    .until(() -> cluster.record()
                                    .lines()
                                    .filter(line -> line.startsWith("backup="))
                                    .count()
                            == 2);
            assertThat(cluster.startReady(1).get(0).store().get(KEY).map(VersionedValue::value))
                    .contains(AFTER);
            assertThat(cluster.record()).contains("losses=0");
        }
    }

    @Test
    void afterTheLossOfAllInstancesTheNewestBackupContinuesAutomatically() {
        try (DisposableCluster cluster = new DisposableCluster(
                root, builder -> builder.acceptLossAutomatically().backups(Duration.ofSeconds(1), 2))) {
            ElastickvNode old = cluster.startReady(1).get(0);
            old.store().put(KEY, BEFORE);
            long writtenNanos = System.nanoTime();
            await().atMost(PATIENCE)
                    .until(() -> old.statistics()
                                    .backupAge()
                                    .orElseThrow()
                                    .plusMillis(100)
                                    .toNanos()
                            < System.nanoTime() - writtenNanos);
            cluster.blind(old);
            cluster.isolate(old);
            old.store().put(KEY, AFTER);
            long version = old.store().get(KEY).orElseThrow().version();
            cluster.crash(old);

            // The first call waits for the roll call and the restore, which take longer than the call's timeout.
            ElastickvNode next = cluster.start();
            cluster.start();
            assertThat(next.store().get(KEY).map(VersionedValue::value)).contains(BEFORE);
            assertThat(next.store().get(KEY).orElseThrow().version()).isGreaterThan(version);
            assertThat(next.statistics().acceptedLosses()).isEqualTo(1);
            cluster.running().forEach(node -> node.awaitReady(PATIENCE));

            ElastickvNode returned = cluster.start(old.name(), cluster.directoryOf(old.name()), builder -> {});
            returned.awaitReady(PATIENCE);
            assertThat(returned.cluster().clusterId()).isEqualTo(next.cluster().clusterId());
        }
    }

    @Test
    void aDamagedFinalBackupIsNotSkippedWithoutAnOperator() throws IOException {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> {})) {
            for (Bytes value : List.of(BEFORE, AFTER)) {
                List<ElastickvNode> nodes = cluster.startReady(1);
                nodes.get(0).store().put(KEY, value);
                cluster.stop(nodes);
            }
            List<String> backups = cluster.record()
                    .lines()
                    .filter(line -> line.startsWith("backup="))
                    .toList();
            String newest = backups.get(backups.size() - 1).split("[= ]", -1)[1];
            byte[] bytes;
            try (InputStream stored = cluster.place().readStream(newest)) {
                bytes = stored.readAllBytes();
            }
            bytes[bytes.length / 2] ^= 1;
            cluster.place().deleteStream(newest);
            cluster.place().writeStream(newest, new ByteArrayInputStream(bytes), bytes.length);

            ElastickvNode next = cluster.start();
            await().atMost(PATIENCE)
                    .until(() -> !cluster.events(next, ClusterEvent.MajorityLost.class)
                            .isEmpty());
            assertThatThrownBy(() -> next.awaitReady(Duration.ofMillis(10)))
                    .hasMessageContaining("final backup is missing or damaged");
            next.admin().acceptLoss(PATIENCE);
            next.awaitReady(PATIENCE);
            assertThat(next.store().get(KEY).map(VersionedValue::value)).contains(BEFORE);
            assertThat(next.statistics().acceptedLosses()).isEqualTo(1);
        }
    }
}
