package io.elastickv.embedded.it.watch;

import static io.elastickv.embedded.ServicesFixture.PATIENCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.Ballast;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.TestEngine;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the change history that is kept for watches. The tests cover the history's memory use and retention time, and
 * check that backups omit the history.
 */
@Timeout(180)
final class WatchHistoryIT {
    private static final Bytes VALUE = Bytes.copyOf(new byte[32 << 10]);
    private static final long SMALL_MEMORY = 112L << 20;

    private static DistributedMap<Long, Bytes> mapOf(ElastickvNode node, String name) {
        return node.map(name, Codecs.int64(), Codecs.bytes());
    }

    private static <K, V> Change.Kind firstEvent(Watch<K, V> watch) {
        CompletableFuture<Change.Kind> first = new CompletableFuture<>();
        try (var ignored = watch.listen(change -> first.complete(change.kind()))) {
            return first.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
        }
    }

    /** Counts the entries of all replicas, including the entries of the history. */
    private static long storedEntries(LocalCluster cluster) {
        return cluster.running().stream()
                .flatMap(node -> NodeInspection.shards(node).values().stream())
                .mapToLong(host -> host.stateMachine().size())
                .sum();
    }

    private static long historyBytes(LocalCluster cluster) {
        return cluster.running().stream()
                .flatMap(node -> NodeInspection.shards(node).values().stream())
                .mapToLong(host -> host.stateMachine().system().feeds.usage().bytes())
                .sum();
    }

    @Test
    void historyFitsTheSmallestNodeAndIsDroppedBeforeWritesAreRejected() {
        try (LocalCluster cluster = LocalCluster.builder()
                .shards(1)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.memoryLimit(i == 2 ? SMALL_MEMORY : 1L << 30))
                .startAndAwaitReady()) {
            // Earlier cluster versions cannot limit the history.
            cluster.running().forEach(ServicesFixture::awaitThirdVersion);
            // The three nodes run in one JVM, and each node's memory check counts the data of all three. Each value
            // therefore counts three times.
            long fitting = (HeapBudget.maxDataBytes(SMALL_MEMORY) - StoredBytes.HEAP.total()) / 3 / VALUE.length();
            DistributedMap<Long, Bytes> watched = mapOf(cluster.node(0), "watched");
            WatchCursor old = watched.watch().now();
            LongStream.range(0, 2 * fitting).forEach(i -> watched.put(0L, VALUE));
            await().atMost(PATIENCE).until(() -> firstEvent(watched.watch().from(old)) == Change.Kind.RESET);
            WatchCursor recent = watched.watch().now();
            LongStream.range(0, 10).forEach(i -> watched.put(0L, VALUE));
            assertThat(firstEvent(watched.watch().from(recent))).isEqualTo(Change.Kind.PUT);

            DistributedMap<Long, Bytes> data = mapOf(cluster.node(0), "data");
            long written = Ballast.writeUntilRefused(2 * fitting, key -> data.put(key, VALUE));
            assertThat(written).isGreaterThan(fitting * 95 / 100);
            await().atMost(PATIENCE).until(() -> firstEvent(watched.watch().from(recent)) == Change.Kind.RESET);
        }
    }

    @Test
    @BuiltInEngineOnly("needs two shards with one replica each")
    void historyDoesNotKeepANodeFromTakingAReplica() {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(2)
                .shards(2)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.replicationFactor(1).memoryLimit(SMALL_MEMORY))
                .startAndAwaitReady()) {
            cluster.running().forEach(ServicesFixture::awaitThirdVersion);
            ElastickvNode node = cluster.node(0);
            long fitting = (HeapBudget.maxDataBytes(SMALL_MEMORY) - StoredBytes.HEAP.total()) / VALUE.length();
            // All nodes run in one JVM, and each node's memory check counts the data of all nodes. With this much data,
            // a second replica of shard 0 fits only if the watch history is dropped.
            keysOfShard(node, 0)
                    .limit(fitting * 43 / 100)
                    .forEach(key -> node.store().put(key, VALUE));
            Bytes watched = keysOfShard(node, 1).findFirst().orElseThrow();
            node.watch(watched).now();
            LongStream.range(0, fitting / 2).forEach(i -> node.store().put(watched, VALUE));

            String holder = node.cluster().shardOfSlot(0).replicas().get(0);
            String other = cluster.node(holder.equals(node.name()) ? 1 : 0).name();
            // A node measures the history periodically, and counts newer history as data until then.
            await().atMost(PATIENCE)
                    .ignoreExceptionsMatching(e -> e instanceof InvalidRequestException
                            && e.getMessage().contains("free memory"))
                    .untilAsserted(() -> node.admin().addReplica(0, other, PATIENCE));

            await().atMost(PATIENCE)
                    .until(() -> node.cluster().shardOfSlot(0).replicas().contains(other));
        }
    }

    private static Stream<Bytes> keysOfShard(ElastickvNode node, int shard) {
        return Stream.iterate(0, i -> i + 1)
                .map(i -> Bytes.utf8("key" + i))
                .filter(key -> node.cluster().shardOfSlot(KeySlot.of(key)).id() == shard);
    }

    @Test
    void theShortestMaximumAgeAppliesWithoutFurtherWrites() {
        try (LocalCluster cluster = LocalCluster.builder()
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.watchHistoryMaxAge(Duration.ofSeconds(i == 1 ? 30 : 3_600)))
                .startAndAwaitReady()) {
            DistributedMap<Long, Bytes> map = mapOf(cluster.node(0), "aging");
            WatchCursor before = map.watch().now();
            LongStream.range(0, 100).forEach(key -> map.put(key, Bytes.utf8("secret")));
            WatchCursor after = map.watch().now();
            assertThat(firstEvent(map.watch().from(before))).isEqualTo(Change.Kind.PUT);
            assertThat(historyBytes(cluster)).isPositive();

            cluster.advanceClocks(Duration.ofSeconds(40));

            await().atMost(PATIENCE).until(() -> historyBytes(cluster) == 0);
            await().atMost(PATIENCE).until(() -> firstEvent(map.watch().from(before)) == Change.Kind.RESET);
            map.remove(0L);
            assertThat(firstEvent(map.watch().from(after))).isEqualTo(Change.Kind.DELETE);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {ClusterVersion.SECOND, ClusterVersion.THIRD})
    void historyExpiresAfterTheLastWatcherWithoutFurtherWrites(int version) {
        assumeTrue(
                TestEngine.isBuiltIn() || version >= ClusterVersion.THIRD, "only the default engine has old versions");
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(1)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.maxClusterVersion(version))
                .startAndAwaitReady()) {
            DistributedMap<Long, Bytes> map = mapOf(cluster.node(0), "abandoned");
            map.watch().now();
            LongStream.range(0, 100).forEach(key -> map.put(key, Bytes.utf8("secret")));
            map.clear();
            assertThat(historyBytes(cluster)).isGreaterThan(200 * 256);

            // Advance the clock while the node is stopped, because a running node does not trust a large clock jump.
            cluster.stop(0);
            cluster.advanceClocks(Duration.ofMinutes(16));
            cluster.restart(0).awaitReady(PATIENCE);
            assertThat(cluster.store(0).size()).isZero();

            await().atMost(PATIENCE).until(() -> storedEntries(cluster) < 10 && historyBytes(cluster) == 0);
        }
    }

    @Test
    void aBackupContainsNoDeletedOrOverwrittenValues(@TempDir Path directory) throws Exception {
        try (LocalCluster cluster =
                LocalCluster.builder().requestTimeout(PATIENCE).startAndAwaitReady()) {
            var map = cluster.node(0).map("people", Codecs.utf8(), Codecs.utf8());
            map.watch().now();
            map.watch("deleted-key").now();
            map.put("deleted-key", "deleted-value");
            map.remove("deleted-key");
            map.put("kept", "overwritten-value");
            map.put("kept", "current-value");

            Path file = directory.resolve("backup");
            assertThat(cluster.node(1).backups().exportTo(file, PATIENCE).entries())
                    .isOne();
            assertThat(Files.readString(file, ISO_8859_1))
                    .contains("current-value")
                    .doesNotContain("deleted-key", "deleted-value", "overwritten-value");
        }
    }
}
