package io.elastickv.embedded.it.disposable;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.SteadyLoad;
import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the orderly life of disposable nodes: starting, rollouts, scaling, and stopping all instances. */
final class HandOverIT {

    private static final Bytes KEY = Bytes.utf8("key");

    @TempDir
    Path root;

    @Test
    void instancesThatStartAtOnceFormOneClusterAndContinueAfterAllHaveStopped() throws IOException {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> {})) {
            List<ElastickvNode> first = cluster.startReady(3);
            assertThat(first.stream().map(node -> node.cluster().clusterId()).distinct())
                    .hasSize(1);
            first.get(0).store().put(KEY, Bytes.utf8("value"));
            long version = first.get(0).store().get(KEY).orElseThrow().version();
            first.get(1).queue("jobs", Codecs.utf8()).enqueue("job");
            first.get(1).set("set", Codecs.utf8()).add("member");

            // The writer is racing the stop, and each write that was acknowledged must be in the final backup.
            DistributedMap<String, String> written = first.get(2).map("written", Codecs.utf8(), Codecs.utf8());
            AtomicInteger acknowledged = new AtomicInteger();
            CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
                while (acknowledged.get() < 1_000_000) {
                    written.put("k" + acknowledged.get(), "v");
                    acknowledged.incrementAndGet();
                }
            });
            await().atMost(PATIENCE).until(() -> acknowledged.get() > 50);
            cluster.stop(first);
            assertThatThrownBy(writer::join).hasCauseInstanceOf(ElastickvException.class);
            assertThat(cluster.record())
                    .contains("state=STOPPED", "complete=true")
                    .doesNotContain("instance=");
            first.forEach(node ->
                    assertThat(cluster.directoryOf(node.name()).resolve("wal")).doesNotExist());

            // The successor's clock is behind, and its first call arrives before the restore.
            ElastickvNode next = cluster.start(builder -> cluster.shiftClock(builder, Duration.ofHours(-1)));
            assertThat(next.store().get(KEY).map(VersionedValue::value)).contains(Bytes.utf8("value"));
            assertThat(next.store().get(KEY).orElseThrow().version()).isGreaterThan(version);
            assertThat(next.map("written", Codecs.utf8(), Codecs.utf8()).size())
                    .isGreaterThanOrEqualTo(acknowledged.get());
            assertThat(next.set("set", Codecs.utf8()).contains("member")).isTrue();
            assertThat(next.queue("jobs", Codecs.utf8()).counts().ready()).isEqualTo(1);
            assertThat(next.statistics().acceptedLosses()).isZero();
        }
    }

    @Test
    @Tag("ci")
    void callersNoticeNeitherRolloutsNorScalingEvenWithoutTheMeetingPlace() throws IOException {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> {})) {
            List<ElastickvNode> old = cluster.startReady(3);
            ElastickvNode staying = old.get(0);
            try (SteadyLoad load = new SteadyLoad(staying)) {
                load.awaitProgress();
                ElastickvNode newcomer = cluster.startReady(1).get(0);
                assertThat(newcomer.cluster().shards())
                        .allSatisfy(shard -> assertThat(shard.replicas()).doesNotContain(newcomer.name()));
                cluster.stop(List.of(old.get(1)));
                assertThat(staying.cluster().shards())
                        .allSatisfy(shard -> assertThat(shard.replicas()).contains(newcomer.name()));
                load.awaitProgress();

                cluster.blind(staying);
                cluster.stop(List.of(old.get(2), newcomer));
                assertThat(staying.cluster().shards())
                        .allSatisfy(shard -> assertThat(shard.replicas()).containsExactly(staying.name()));
                await().during(Duration.ofSeconds(12))
                        .atMost(PATIENCE)
                        .until(() -> staying.store().get(KEY).isEmpty());
                cluster.heal(staying);

                cluster.startReady(2);
                load.stopAndCheck("a rollout and scaling from 3 to 1 to 3");
            }
            assertThat(cluster.record().lines().filter(line -> line.startsWith("instance=")))
                    .hasSize(3);
            assertThat(staying.cluster().nodes()).hasSize(3);
        }
    }

    @Test
    @Tag("ci")
    void aNodeWhoseDrainEndedWhileItWasDownJoinsAgainWithItsDirectory() {
        try (DisposableCluster cluster =
                new DisposableCluster(root, builder -> builder.replaceDeadNodesAfter(Duration.ofHours(1)))) {
            List<ElastickvNode> nodes = cluster.startReady(3);
            ElastickvNode staying = nodes.get(0);
            String name = nodes.get(2).name();
            cluster.crash(nodes.get(2));
            staying.admin().drainNode(name, PATIENCE);

            ElastickvNode restarted = cluster.start(name, cluster.directoryOf(name), builder -> {});

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(staying.cluster().shards())
                            .allSatisfy(shard -> assertThat(shard.replicas()).contains(name)));
            restarted.awaitReady(PATIENCE);
        }
    }

    /** This test waits for as long as a restarted node takes a drain for its own interrupted stop. */
    @Test
    @Tag("extended")
    void anOperatorCanDrainANodeThatHasRestartedWithItsDirectory() {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> builder.shards(1))) {
            ElastickvNode crashed = cluster.startReady(1).get(0);
            String name = crashed.name();
            cluster.crash(crashed);
            cluster.start(name, cluster.directoryOf(name), builder -> {}).awaitReady(PATIENCE);
            ElastickvNode staying = cluster.startReady(1).get(0);
            Callable<Boolean> isMember = () -> staying.cluster().nodes().stream()
                    .anyMatch(node -> node.member() && node.name().equals(name));
            await().during(Duration.ofSeconds(3)).atMost(PATIENCE).until(isMember);

            staying.admin().drainNode(name, PATIENCE);

            await().during(Duration.ofSeconds(5)).atMost(Duration.ofSeconds(30)).until(() -> !isMember.call());
        }
    }

    @Test
    void aNodeChoosesItsNameAndDeletesItsTemporaryDirectory() throws IOException {
        MeetingPlace place = MeetingPlace.directory(root);
        List<Path> before = temporaryDirectories();
        String firstName;
        try (ElastickvNode node = plain(place).generateSharedSecret().start();
                ElastickvNode client = Elastickv.builder()
                        .name("client")
                        .storageless()
                        .address("127.0.0.1", 0)
                        .meetingPlace(place)
                        .generateSharedSecret()
                        .start()) {
            client.awaitReady(PATIENCE);
            client.store().put(KEY, Bytes.utf8("value"));
            firstName = node.name();
            assertThat(temporaryDirectories()).hasSize(before.size() + 1);
            node.close();
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> client.awaitReady(Duration.ofMillis(10)))
                            .hasMessageContaining("Restart this instance"));
        }
        try (ElastickvNode node = plain(place).start()) {
            node.awaitReady(PATIENCE);
            assertThat(node.name()).isNotEqualTo(firstName);
            assertThat(node.store().get(KEY).map(VersionedValue::value)).contains(Bytes.utf8("value"));
        }
        assertThat(temporaryDirectories()).isSubsetOf(before);
    }

    private static Elastickv plain(MeetingPlace place) {
        return Elastickv.builder()
                .disposable()
                .meetingPlace(place)
                .address("127.0.0.1", 0)
                .storage(StorageEngine.HEAP);
    }

    private static List<Path> temporaryDirectories() throws IOException {
        try (Stream<Path> all = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
            return all.filter(path -> path.getFileName().toString().startsWith("elastickv-instance-"))
                    .toList();
        }
    }

    @Test
    void aClusterWithVolumesWritesBackupsAndKeepsOnlyTheNewest() throws IOException {
        MeetingPlace place = MeetingPlace.directory(root.resolve("meeting"));
        Set<String> seen = new HashSet<>();
        try (ElastickvNode node = Elastickv.builder()
                .name("n1")
                .port(0)
                .dataDirectory(root.resolve("n1"))
                .storage(StorageEngine.HEAP)
                .meetingPlace(place)
                .backups(Duration.ofSeconds(1), 1)
                .start()) {
            node.store().put(KEY, Bytes.utf8("value"));
            await().atMost(PATIENCE).until(() -> {
                List<String> streams = place.streams();
                seen.addAll(streams);
                return seen.size() >= 2 && streams.size() == 1;
            });
            assertThat(node.statistics().backupAge()).isPresent();
            assertThatThrownBy(() -> node.admin().acceptLoss(PATIENCE))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("goOnWithout");
        }
        assertThat(root.resolve("n1").resolve("wal")).isNotEmptyDirectory();
    }

    @Test
    void incompleteSettingsAreRefused() {
        assertThatThrownBy(() -> Elastickv.builder().disposable().start()).hasMessageContaining("set meetingPlace");
        assertThatThrownBy(() -> Elastickv.builder()
                        .name("n1")
                        .dataDirectory(root)
                        .acceptLossAutomatically()
                        .start())
                .hasMessageContaining("requires disposable and meetingPlace");
        assertThatThrownBy(() -> plain(MeetingPlace.directory(root))
                        .backups(Duration.ZERO, 1)
                        .start())
                .hasMessageContaining("backups: interval");
    }
}
