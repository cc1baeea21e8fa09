package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterView;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.TmpfsMounts;
import io.elastickv.embedded.internal.routing.WriteLimits;
import io.elastickv.embedded.internal.shared.FullNode;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests small and full disks, using in-memory file systems. Only root may mount file systems, so for other users the
 * tests are skipped with a message.
 */
@Tag("ci")
final class DiskFullIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int VALUE_BYTES = 100_000;
    private static final int KEYS = 10;

    @TempDir
    private Path directory;

    private final TmpfsMounts mounts = new TmpfsMounts(DiskFullIT.class);

    @AfterEach
    void unmount() {
        mounts.close();
    }

    /** Starts one node for each of the given sizes of a disk. */
    private LocalCluster start(int... megabytes) {
        for (int i = 0; i < megabytes.length; i++) {
            mounts.mount(disk(i), "size=" + megabytes[i] + "m");
        }
        return LocalCluster.builder()
                .nodes(megabytes.length)
                .shards(3)
                .requestTimeout(PATIENCE)
                .directory(directory)
                .startAndAwaitReady();
    }

    private Path disk(int member) {
        return directory.resolve(LocalCluster.nameOf(member));
    }

    private static Bytes key(int number) {
        return Bytes.utf8("k" + number);
    }

    private static Bytes value(int number) {
        byte[] bytes = new byte[VALUE_BYTES];
        new Random(number).nextBytes(bytes);
        return Bytes.copyOf(bytes);
    }

    /** Writes the first {@link #KEYS} keys concurrently, again and again. */
    private static void overwrite(KeyValueStore store, int megabytes) {
        for (int round = megabytes - 1; round >= 0; round--) {
            int offset = round;
            CompletableFuture.allOf(IntStream.range(0, KEYS)
                            .mapToObj(i -> store.async().put(key(i), value(i + offset)))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
    }

    private static void assertHolds(KeyValueStore store, int keys) {
        for (int i = 0; i < keys; i++) {
            assertThat(store.get(key(i)).orElseThrow().value().equals(value(i)))
                    .as("key %d has its last value", i)
                    .isTrue();
        }
    }

    /** Adds keys until a write is refused, and returns the number of keys. */
    private static int fillWithData(KeyValueStore store) {
        AtomicInteger keys = new AtomicInteger();
        assertThatThrownBy(() -> {
                    for (; keys.get() < 2_000; keys.incrementAndGet()) {
                        store.put(key(keys.get()), value(keys.get()));
                    }
                })
                .isInstanceOf(OverloadedException.class)
                .hasMessageContainingAll("disk", "is full");
        return keys.get();
    }

    private static void awaitRoom(KeyValueStore store) {
        await().atMost(PATIENCE)
                .ignoreException(OverloadedException.class)
                .untilAsserted(() -> store.put(Bytes.utf8("new"), value(0)));
    }

    private static void restartAll(LocalCluster cluster) {
        IntStream.range(0, cluster.size()).forEach(cluster::crash);
        IntStream.range(0, cluster.size()).forEach(cluster::restart);
        cluster.awaitReady();
    }

    /** Takes up to the given space as another program would, and returns whether the disk is full. */
    private boolean take(int member, long bytes) {
        byte[] block = new byte[4096];
        try (OutputStream out = Files.newOutputStream(
                disk(member).resolve("filler"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (long taken = 0; taken < bytes; taken += block.length) {
                out.write(block);
            }
            return false;
        } catch (IOException e) {
            if (!String.valueOf(e.getMessage()).contains("No space")) {
                throw new UncheckedIOException(e);
            }
            return true;
        }
    }

    @Test
    void overwritesFitOnSmallDisksWhileAFollowerIsAway() {
        try (LocalCluster cluster = start(32, 32, 32)) {
            overwrite(cluster.store(0), 40);
            cluster.stop(2);
            overwrite(cluster.store(0), 40);
            cluster.restart(2);
            cluster.awaitReady();
            cluster.stop(1);

            overwrite(cluster.store(2), 1);
            assertHolds(cluster.store(2), KEYS);
        }
    }

    @Test
    @Tag("extended")
    void nodesThatFillTogetherRefuseOnlyWritesThatAddData() {
        try (LocalCluster cluster = start(40, 40, 40)) {
            int keys = fillWithData(cluster.store(0));
            assertThat(keys * VALUE_BYTES).as("the data on a disk of 40 MiB").isGreaterThan(12 << 20);
            // The leader may refuse a write before its status has reached the other nodes.
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(cluster.node(0).cluster().status().problems())
                                    .anyMatch(problem -> problem.contains("full")));

            overwrite(cluster.store(1), 15);
            restartAll(cluster);
            assertHolds(cluster.store(2), keys);

            IntStream.range(KEYS, keys).forEach(i -> cluster.store(0).delete(key(i)));
            awaitRoom(cluster.store(0));
        }
    }

    @Test
    void aValueThatExceedsTheRoomOfTheFollowersIsRefused() {
        try (LocalCluster cluster = start(200, 18, 18)) {
            cluster.node(0).cluster().shards().forEach(shard -> cluster.transferLeadership(shard.id(), 0));
            KeyValueStore store = cluster.store(0);
            overwrite(store, 2);

            await().atMost(PATIENCE)
                    .until(() -> cluster.node(0).cluster().nodes().stream()
                            .anyMatch(node -> node.attributes().containsKey(WriteLimits.ATTRIBUTE)));

            Bytes large = Bytes.copyOf(new byte[15 << 20]);
            assertThatThrownBy(() -> store.put(key(KEYS), large))
                    .isInstanceOf(OverloadedException.class)
                    .hasMessageContainingAll("disk", "only has room for writes below");
            assertThatThrownBy(() -> store.delete(key(0), Condition.valueIs(large)))
                    .matches(FullNode::isRefusal);
            DistributedQueue<Bytes> queue = cluster.node(0).queue("jobs", Codecs.bytes());
            List<CompletableFuture<?>> small = List.of(queue.enqueueAsync(key(1)), queue.enqueueAsync(key(2)));
            assertThatThrownBy(queue.enqueueAsync(Bytes.copyOf(new byte[8 << 20]))::join)
                    .hasCauseInstanceOf(OverloadedException.class);
            small.forEach(CompletableFuture::join);
            store.put(key(KEYS), Bytes.copyOf(new byte[4 << 20]));

            store.delete(key(KEYS));

            assertThat(store.get(key(KEYS))).isEmpty();
            assertHolds(store, KEYS);
        }
    }

    @Test
    @Tag("extended")
    void aNodeWithASmallerDiskKeepsUpWithTheOthers() {
        try (LocalCluster cluster = start(200, 24, 200)) {
            cluster.node(0).cluster().shards().forEach(shard -> cluster.transferLeadership(shard.id(), 0));
            overwrite(cluster.store(0), 80);
            cluster.stop(2);

            overwrite(cluster.store(1), 1);
            assertHolds(cluster.store(1), KEYS);
        }
    }

    @Test
    void aNodeKeepsRoomForItselfWhileAnotherProgramFillsTheDisk() throws IOException {
        try (LocalCluster cluster = start(64)) {
            overwrite(cluster.store(0), 10);
            await().atMost(PATIENCE).pollInterval(Duration.ofMillis(50)).until(() -> take(0, 2 << 20));
            await().atMost(PATIENCE)
                    .until(() -> take(0, 2 << 20)
                            && !cluster.node(0).cluster().status().problems().isEmpty());

            assertThatThrownBy(() -> cluster.store(0).put(Bytes.utf8("new"), value(0)))
                    .isInstanceOf(OverloadedException.class)
                    .hasMessageContainingAll("disk", "is full");
            overwrite(cluster.store(0), 10);
            cluster.store(0).delete(key(KEYS - 1));
            cluster.crash(0);
            take(0, Long.MAX_VALUE);
            cluster.restart(0).awaitReady(PATIENCE);
            assertHolds(cluster.store(0), KEYS - 1);
            cluster.store(0).delete(key(KEYS - 2));

            Files.delete(disk(0).resolve("filler"));
            awaitRoom(cluster.store(0));
        }
    }

    @Test
    @BuiltInEngineOnly("needs the catalog")
    void aNodeLearnsOfAMemberThatJoinedWhileItsFilesCouldNotBeWritten() throws IOException {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(3)
                .shards(1)
                .drivesPlacement()
                .directory(directory)
                .startAndAwaitReady()) {
            ClusterView view = cluster.node(2).cluster();
            List<ClusterEvent> events = new CopyOnWriteArrayList<>();
            view.subscribe(events::add);
            // Unlike a full disk, this obstacle works at once, and despite the room that the node keeps for itself.
            Path obstacle = Files.createDirectories(disk(2).resolve("layout.tmp/obstacle"));

            cluster.startJoining("n4").awaitReady(PATIENCE);
            cluster.node(0).admin().setAutomation(Automation.OFF, PATIENCE);
            await().atMost(PATIENCE).until(() -> view.automation() == Automation.OFF);
            assertThat(disk(2).resolve("layout")).content().doesNotContain("n4");
            Files.delete(obstacle);
            Files.delete(obstacle.getParent());

            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(disk(2).resolve("layout")).content().contains("n4");
                assertThat(events)
                        .filteredOn(ClusterEvent.MemberAdded.class::isInstance)
                        .hasSize(1);
            });
        }
    }

    @Test
    void aNodeWhoseDiskIsSuddenlyFullContinuesWhenSpaceReturns() {
        try (LocalCluster cluster = start(4_096)) {
            KeyValueStore store = cluster.store(0);
            overwrite(store, 1);
            long usedKilobytes =
                    (disk(0).toFile().getTotalSpace() - disk(0).toFile().getUsableSpace()) >> 10;
            mounts.remount(disk(0), "size=" + (usedKilobytes + 64) + "k");

            assertThatThrownBy(() -> {
                        for (int i = 0; i < 200; i++) {
                            store.withTimeout(Duration.ofSeconds(2)).put(key(0), value(0));
                        }
                    })
                    .isInstanceOf(ElastickvException.class);
            mounts.remount(disk(0), "size=200m");

            awaitRoom(store);
            assertHolds(store, KEYS);
        }
    }
}
