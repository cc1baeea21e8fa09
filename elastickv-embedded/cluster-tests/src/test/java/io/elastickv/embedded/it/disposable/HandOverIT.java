package io.elastickv.embedded.it.disposable;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests starting and stopping disposable nodes. {@code HandOverScripts} simulates further scenarios. */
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

            // The writer is racing the stop, and each write that was acknowledged must be in the meeting place.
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
            assertThat(next.store().get(KEY).orElseThrow().version()).isEqualTo(version);
            assertThat(next.store().put(KEY, KEY)).isGreaterThan(version);
            assertThat(next.map("written", Codecs.utf8(), Codecs.utf8()).size())
                    .isGreaterThanOrEqualTo(acknowledged.get());
            assertThat(next.set("set", Codecs.utf8()).contains("member")).isTrue();
            assertThat(next.queue("jobs", Codecs.utf8()).counts().ready()).isEqualTo(1);
            assertThat(next.statistics().acceptedLosses()).isZero();
        }
    }

    @Test
    void aLargeNodeDeletesItsFilesAtOnceAndFreesThemAfterwards() throws IOException {
        List<Path> before = temporaryDirectories();
        Set<Thread> threads = Thread.getAllStackTraces().keySet();
        List<ShardHost> replicas;
        try (ElastickvNode node = plain(MeetingPlace.directory(root)).start()) {
            node.awaitReady(PATIENCE);
            for (int i = 0; i < 140; i++) {
                node.store().put(Bytes.utf8("k" + i), Bytes.utf8("v".repeat(500_000)));
            }
            replicas = List.copyOf(((EmbeddedNode) node).hosts().values());
        }
        assertThat(temporaryDirectories()).isSubsetOf(before);
        DisposableCluster.awaitNoNodeThreadsExcept(threads);
        for (ShardHost replica : replicas) {
            ShardStateMachine state = replica.stateMachine();
            assertThatThrownBy(() -> state.store().get(state.ownership().slots().first(), new byte[1]))
                    .isInstanceOf(StorageException.class);
        }
    }

    @Test
    void aNodeChoosesItsNameAndLeavesNoDirectoryAndNoThread() throws IOException {
        MeetingPlace place = MeetingPlace.directory(root);
        List<Path> before = temporaryDirectories();
        Set<Thread> threads = Thread.getAllStackTraces().keySet();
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
        DisposableCluster.awaitNoNodeThreadsExcept(threads);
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
    void aNodeThatIsTooOldFailsAndLeavesTheClusterStopped() throws IOException {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> builder.shards(1))) {
            cluster.stop(cluster.startReady(1));
            Optional<MeetingPlace.Entry> log = cluster.place().read("log");

            ElastickvNode old = cluster.start(builder -> builder.maxClusterVersion(ClusterVersion.FOURTH));
            assertThatThrownBy(() -> old.awaitReady(PATIENCE))
                    .hasMessageContaining("needs release " + ClusterVersion.describe(ClusterVersion.CURRENT));
            cluster.stop(List.of(old));

            assertThat(cluster.record())
                    .contains("state=STOPPED", "complete=true")
                    .doesNotContain("instance=");
            assertThat(cluster.place().read("log")).isPresent().isEqualTo(log);
        }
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
        assertThatThrownBy(() -> plain(MeetingPlace.directory(root))
                        .waitForMeetingPlace(MeetingPlaceWait.WHEN_ALONE)
                        .durability(Durability.MEMORY)
                        .start())
                .hasMessageContainingAll("waitForMeetingPlace", "requires durability = FSYNC");
    }

    @Test
    void interruptsDoNotShortenTheHandOverForAnyCallerOfClose() {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> {})) {
            ElastickvNode node = cluster.startReady(1).get(0);
            node.store().put(KEY, KEY);
            List<FutureTask<String>> closes = Stream.generate(() -> new FutureTask<>(() -> {
                        Thread.currentThread().interrupt();
                        node.close();
                        assertThat(Thread.interrupted()).isTrue();
                        return CompletableFuture.supplyAsync(() -> assertDoesNotThrow(cluster::record))
                                .join();
                    }))
                    .limit(2)
                    .toList();
            List<Thread> closers = closes.stream().map(Thread::new).toList();
            cluster.intercept((method, name) -> closers.forEach(Thread::interrupt));
            closers.forEach(Thread::start);

            assertThat(closes).allSatisfy(close -> assertThat(close.get()).contains("state=STOPPED", "complete=true"));
            assertThat(cluster.start().store().get(KEY)).isPresent();
        }
    }
}
