package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.Ballast;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.eviction.LocalCaches;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.cache.Cache;
import javax.cache.event.EventType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests which entries give way on a node that has room for about 110 large values. */
class CacheEvictionIT {
    private static final Bytes LARGE = Bytes.copyOf(new byte[100_000]);
    private static final Bytes SMALL = Bytes.utf8("v");
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    // Each test needs its own node, because a node frees cleared data late and briefly remembers its room for caches.
    private LocalCluster cluster = Ballast.smallCluster(1);
    private ElastickvNode node = cluster.node(0);

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void stateIsWrittenAndKeptWhileTheCopiesInItsCacheGiveWay() {
        var cache = open("mixed", "");
        List.of("replaced", "compared", "swapped").forEach(key -> cache.put(key, SMALL));
        cache.replace("replaced", LARGE);
        cache.replace("compared", SMALL, LARGE);
        cache.getAndPut("swapped", LARGE);
        IntStream.range(0, 20).forEach(i -> cache.put("copy" + i, LARGE));
        fillTo(0.85);
        await().atMost(PATIENCE).until(() -> stored("mixed").size() < 15);
        fillTo(0.95);

        assertThat(cache.putIfAbsent("claimed", SMALL)).isTrue();
        cache.put("claimed", LARGE);
        set(cache, "processed");

        // Copies may keep 2 % of the stored data, so they are counted before the ballast overshoots the limit.
        await().atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(OverloadedException.class)
                .until(() -> {
                    fillTo(0.98);
                    return stored("mixed").size() <= 8;
                });
        Ballast.fill(cluster);
        assertThat(List.of("replaced", "compared", "swapped", "claimed", "processed"))
                .allMatch(key -> LARGE.equals(cache.get(key)));
    }

    @Test
    void aFullNodeRefusesStateAndKeepsTheOldValue() {
        var kept = open("kept", "false");
        var caches = List.of(kept, open("plain", ""), open("evictable", "true"));
        caches.forEach(cache -> cache.put("k", SMALL));
        Ballast.fill(cluster);

        assertThatThrownBy(() -> kept.put("k", LARGE)).hasCauseInstanceOf(OverloadedException.class);
        assertThatThrownBy(() -> kept.putAll(Map.of("new", SMALL))).hasCauseInstanceOf(OverloadedException.class);
        for (var cache : caches) {
            List<Runnable> writes = List.of(
                    () -> cache.putIfAbsent("new", LARGE),
                    () -> cache.replace("k", LARGE),
                    () -> cache.replace("k", SMALL, LARGE),
                    () -> cache.getAndReplace("k", LARGE),
                    () -> cache.getAndPut("k", LARGE),
                    () -> set(cache, "k"),
                    () -> set(cache, "new"));
            writes.forEach(write -> assertThatThrownBy(write::run).hasCauseInstanceOf(OverloadedException.class));
            assertThat(cache.putIfAbsent("k", LARGE)).isFalse();
            assertThat(cache.get("k")).isEqualTo(SMALL);
            cache.put("k", Bytes.utf8("w"));
            assertThat(cache.get("k")).isEqualTo(Bytes.utf8("w"));
        }
    }

    @Test
    void stateLeavesTheLastRoomOfANodeToOtherData() {
        var cache = open("claims", "");
        cache.putIfAbsent("small", SMALL);
        assertThatThrownBy(() -> IntStream.range(0, 400).forEach(i -> cache.putIfAbsent("k" + i, LARGE)))
                .hasCauseInstanceOf(OverloadedException.class)
                .hasMessageContaining("elastickv.jcache.caches.claims.evictable");

        Bytes larger = Bytes.copyOf(new byte[300_000]);
        assertThatThrownBy(() -> cache.put("small", larger)).hasMessageContaining("evictable");
        assertThatThrownBy(() -> open("kept", "false").put("k", larger)).hasMessageContaining("kept.evictable");
        assertThat(cache.get("small")).isEqualTo(SMALL);
        assertThat(cache.putIfAbsent("k0", LARGE)).isFalse();
        assertThat(cache.replace("k0", LARGE)).isTrue();
        assertThat(usedShare()).isBetween(0.9, 0.97);
        node.store().put(SMALL, LARGE);
    }

    @Test
    void aNodeNamesACacheWithMuchStateBeforeWritesAreRefused() {
        var logger = (Logger) LoggerFactory.getLogger(LocalCaches.class);
        var log = new ListAppender<ILoggingEvent>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.addAppender(log);
        try {
            var cache = open("claims", "");
            for (int i = 0; usedShare() < 0.75; i++) {
                cache.putIfAbsent("k" + i, LARGE);
            }
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(log.list)
                            .anyMatch(event -> event.toString().contains("jcache.caches.claims.evictable")));
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void aQuietCacheAcceptsValuesWhileABusyCacheFindsNoRoom() {
        var busy = open("busy", "");
        var quiet = open("quiet", "");
        fillTo(0.95);
        Bytes value = Bytes.copyOf(new byte[10_000]);
        IntStream.range(0, 40).forEach(i -> busy.put("k" + i, value));
        quiet.put("k", value);

        assertThat(stored("busy").size()).isLessThan(40);
        assertThat(quiet.get("k")).isEqualTo(value);
    }

    @Test
    void aCacheOfAnEarlierReleaseKeepsOldAndNewEntriesUntilItAsksForEviction() {
        storeUnmarked("old", 20);
        var cache = open("old", "");
        awaitStoredRules(1);
        IntStream.range(0, 20).forEach(i -> cache.put("new" + i, LARGE));
        storeUnmarked("region", 15);
        Ballast.fill(cluster);
        // Copies may keep 2 % of the stored data, and the ballast can overshoot the limit several times.
        for (int i = 0; usedShare() > 1.5; i++) {
            node.store().delete(Bytes.utf8("ballast" + i));
        }
        var settings = new CodecConfiguration<>(Codecs.utf8(), Codecs.bytes());
        new EntryStore<>(manager("false"), "region", settings, false).alwaysGiveWay();

        await().atMost(PATIENCE).until(() -> stored("region").size() < 8);
        assertThat(stored("old").size()).isEqualTo(40);

        cache.close();
        open("old", "true");
        await().atMost(PATIENCE).until(() -> stored("old").size() < 30);
    }

    @Test
    void aRuleEndsWithItsSettingOrItsCache() {
        for (String evictable : List.of("true", "false")) {
            open("changed", evictable);
            awaitStoredRules(1);
            open("changed", "");
            awaitStoredRules(0);
        }
        var manager = open("changed", "false").getCacheManager();
        awaitStoredRules(1);
        manager.destroyCache("changed");
        awaitStoredRules(0);
    }

    @Test
    void aCacheOfRelease040ContinuesToGiveWayUnlessItReceivesOnlyState() {
        var version = new AtomicInteger(ClusterVersion.FIFTH);
        // Nodes in one JVM share the heap, so the upgraded cluster replaces the first one.
        cluster.close();
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(2)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.memoryLimit(64L << 20).maxClusterVersion(version.get()))
                .startAndAwaitReady();
        node = cluster.node(0);
        storeUnmarked("pages", 20);
        storeUnmarked("tokens", 30);
        storeUnmarked("opened late", 20);
        open("pages", "").put("new", SMALL);
        open("tokens", "").putIfAbsent("new", SMALL);
        awaitStoredRules(3);
        version.set(ClusterVersion.CURRENT);
        cluster.stop(0);
        cluster.restart(0);
        node = cluster.node(0);
        node.awaitReady(PATIENCE);
        NodeInternals.of(node).whenActive(ClusterFeature.MARKED_CACHE_ENTRIES).join();
        open("opened late", "").put("new", SMALL);
        open("tokens", "").putIfAbsent("new", SMALL);

        // Eviction ends below 70 %, so other data has to take the released room.
        await().atMost(PATIENCE).until(() -> {
            fillTo(0.85);
            return stored("pages").size() < 12 && stored("opened late").size() < 12;
        });
        assertThat(stored("tokens").size()).isEqualTo(31);
    }

    private static void set(Cache<String, Bytes> cache, String key) {
        cache.invoke(key, (entry, none) -> {
            entry.setValue(LARGE);
            return null;
        });
    }

    private void awaitStoredRules(long count) {
        await().atMost(PATIENCE)
                .until(() -> NodeInternals.of(node).size(HiddenKeys.SETTING).join() == count);
    }

    private void fillTo(double share) {
        var other = node.map("other", Codecs.int64(), Codecs.bytes());
        for (long key = other.size(); usedShare() < share; key++) {
            other.put(key, LARGE);
        }
    }

    private double usedShare() {
        MemoryInfo memory = node.admin().memory(PATIENCE).get(0);
        return (double) memory.usedBytes() / memory.limitBytes().orElseThrow();
    }

    private void storeUnmarked(String cache, int count) {
        Bytes value = new Envelope(EventType.CREATED, 123, 456, 0, LARGE).encode();
        IntStream.range(0, count).forEach(i -> stored(cache).put("k" + i, value));
    }

    private DistributedMap<String, Bytes> stored(String cache) {
        return node.map("jcache|default|" + cache, Codecs.utf8(), Codecs.bytes());
    }

    private Cache<String, Bytes> open(String name, String evictable) {
        return manager(evictable).createCache(name, new CodecConfiguration<>(Codecs.utf8(), Codecs.bytes()));
    }

    private NodeCacheManager manager(String evictable) {
        var properties = new Properties();
        properties.putAll(Map.of(ElastickvCachingProvider.NODE, node));
        if (!evictable.isEmpty()) {
            properties.setProperty("elastickv.jcache.evictable", evictable);
        }
        return (NodeCacheManager) new ElastickvCachingProvider().getCacheManager(null, null, properties);
    }
}
