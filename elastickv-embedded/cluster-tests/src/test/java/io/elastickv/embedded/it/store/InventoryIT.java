package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.MapInfo;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchInfo;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests how a cluster lists its maps, its watches and its memory use. The test reads the lists through a node without
 * storage, as the command-line tool does.
 */
@Timeout(180)
class InventoryIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static LocalCluster cluster;
    private static ElastickvNode client;
    private static ClusterAdmin admin;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(3)
                .requestTimeout(PATIENCE)
                .startAndAwaitReady();
        client = cluster.startClient("tool");
        client.awaitReady(PATIENCE);
        admin = client.admin();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static DistributedMap<String, String> map(int node, String name) {
        return cluster.node(node).map(name, Codecs.utf8(), Codecs.utf8());
    }

    private static List<MapInfo> mapsStartingWith(String prefix) {
        return admin.maps(PATIENCE).stream()
                .filter(map -> map.name().startsWith(prefix))
                .toList();
    }

    /** Fills a map with values of different lengths, and returns the total length of its stored keys and values. */
    private static long fill(DistributedMap<String, String> map, int count) {
        Map<String, String> entries = new HashMap<>();
        IntStream.range(0, count).forEach(i -> entries.put("key-" + i, "v".repeat(i % 200)));
        map.putAll(entries);
        return entries.entrySet().stream()
                .mapToLong(entry -> (long) map.storeKey(entry.getKey()).length()
                        + entry.getValue().length())
                .sum();
    }

    @Test
    void smallMapsAreMeasuredAndLargeMapsAreEstimated() {
        long small = fill(map(0, "size:{small}%3A"), 300);
        long large = fill(map(1, "size large"), 4_000);
        map(0, "size emptied").put("k", "v");
        map(0, "size emptied").clear();
        map(0, "size expired").withExpiry(Expiry.after(Duration.ofMillis(1))).put("k", "v");

        Awaitility.await().atMost(PATIENCE).until(() -> mapsStartingWith("size").size() == 2);
        List<MapInfo> maps = mapsStartingWith("size");
        assertThat(maps.get(0))
                .returns("size large", MapInfo::name)
                .returns(4_000L, MapInfo::entries)
                .returns(true, MapInfo::estimated);
        assertThat(maps.get(0).bytes()).isCloseTo(large, withinPercentage(10));
        assertThat(maps.get(1)).isEqualTo(new MapInfo("size:{small}%3A", 300, small, false));
    }

    @Test
    void theMapsOfOneShardMayFillSeveralPages() {
        Map<Bytes, Bytes> entries = new HashMap<>();
        IntStream.range(0, 2_500).forEach(i -> entries.put(map(0, "many " + i).storeKey("{same}"), Bytes.utf8("v")));
        cluster.store(0).putAll(entries);
        assertThat(mapsStartingWith("many")).hasSize(2_500).allMatch(map -> map.entries() == 1);
    }

    @Test
    void watchesAreListedWithTheirSubscribers() {
        // Two storageless nodes are not connected to each other.
        ElastickvNode application = cluster.startClient("app");
        application.awaitReady(PATIENCE);
        Watch.Registration leaving =
                application.map("prices", Codecs.utf8(), Codecs.utf8()).watch().listen(change -> {});
        try (Watch.Registration first = map(1, "prices").watch().listen(change -> {});
                Watch.Registration second = map(1, "prices").watch().listen(change -> {});
                Watch.Registration plain = client.watch(Bytes.utf8("flag")).listen(change -> {})) {
            map(2, "prices").put("tea", "3");
            Awaitility.await()
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(admin.watches(PATIENCE))
                            .extracting(WatchInfo::map, WatchInfo::key, WatchInfo::prefix, WatchInfo::subscribers)
                            .containsExactly(
                                    tuple(Optional.of("prices"), Bytes.empty(), true, Map.of("app", 1, "n1", 2)),
                                    tuple(Optional.empty(), Bytes.utf8("flag"), false, Map.of("tool", 1))));
            assertThat(admin.watches(PATIENCE).get(0).historyBytes()).isPositive();

            leaving.close();
            Awaitility.await()
                    .atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(admin.watches(PATIENCE).get(0).subscribers())
                                    .isEqualTo(Map.of("n1", 2)));
        }
    }

    @Test
    void aClosedNodeDoesNotReportAnEmptyCluster() {
        ElastickvNode closed = cluster.startClient("closed");
        ClusterAdmin closedAdmin = closed.admin();
        closed.close();
        assertThatThrownBy(() -> closedAdmin.memory(PATIENCE)).isInstanceOf(UnavailableException.class);
    }

    @Test
    void everyNodeThatStoresDataReportsItsMemory() {
        map(0, "memory").put("k", "v".repeat(100_000));
        Awaitility.await()
                .atMost(PATIENCE)
                .untilAsserted(() -> assertThat(admin.memory(PATIENCE))
                        .allMatch(node -> node.storedBytes() > 100_000 && node.usedBytes() >= node.storedBytes())
                        .noneMatch(MemoryInfo::full)
                        .extracting(MemoryInfo::node)
                        .containsExactly("n0", "n1", "n2"));
    }
}
