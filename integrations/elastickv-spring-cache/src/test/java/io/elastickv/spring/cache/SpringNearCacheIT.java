package io.elastickv.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

class SpringNearCacheIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final CacheSettings NEAR =
            CacheSettings.defaults().withNearCache(NearCacheOptions.defaults().withMaxStaleness(Duration.ofDays(1)));

    private static LocalCluster cluster;
    private static ElastickvNode node;
    private static ElastickvCacheManager near;
    private static ElastickvCacheManager other;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(1).requestTimeout(PATIENCE).startAndAwaitReady();
        node = cluster.startClient("client");
        node.awaitReady(PATIENCE);
        near = new ElastickvCacheManager(node, NEAR, Map.of("background", NEAR.withBackgroundWrites()));
        other = new ElastickvCacheManager(cluster.node(0), CacheSettings.defaults());
    }

    @AfterAll
    static void stop() {
        near.close();
        other.close();
        cluster.close();
    }

    @EnableCaching
    static class Caching {}

    static class Labels {
        @Cacheable("labels")
        public String label(String id, int size) {
            return id + size;
        }
    }

    /** Waits until a read hits the near cache. A hit is recognized because two reads then return the same object. */
    private static void awaitHit(Cache cache, Object key) {
        await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .untilAsserted(() ->
                        assertThat(cache.get(key, String.class)).isNotNull().isSameAs(cache.get(key, String.class)));
    }

    @Test
    void aCacheableMethodIsAnsweredLocallyUntilAnotherNodeClearsTheCache() {
        try (var context = new AnnotationConfigApplicationContext()) {
            context.registerBean(CacheManager.class, () -> new ElastickvCacheManager(node, NEAR));
            context.register(Caching.class, Labels.class);
            context.refresh();
            Labels labels = context.getBean(Labels.class);
            var manager = context.getBean(ElastickvCacheManager.class);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(labels.label("a", 1)).isSameAs(labels.label("a", 1)));
            assertThat(manager.nearCacheStatistics("labels").orElseThrow().hits())
                    .isPositive()
                    .isLessThanOrEqualTo(manager.statistics("labels").hits());
            assertThat(other.nearCacheStatistics("labels")).isEmpty();

            other.getCache("labels").clear();
            await().atMost(PATIENCE)
                    .until(() ->
                            manager.nearCacheStatistics("labels").orElseThrow().entries() == 0);
        }
    }

    @Test
    void everyKindOfReadUsesTheNearCache() {
        Cache cache = near.getCache("reads");
        assertThat(cache.get("k")).isNull();
        other.getCache("reads").put("k", "1");
        assertThat(cache.get("k", String.class)).as("a miss is not cached").isEqualTo("1");
        await().atMost(PATIENCE).untilAsserted(() -> {
            String value = cache.get("k", String.class);
            assertThat(cache.get("k", () -> "loaded")).isSameAs(value);
            assertThat(cache.retrieve("k", () -> completedFuture("loaded")).getNow(null))
                    .isSameAs(value);
            assertThat(((Cache.ValueWrapper) cache.retrieve("k").join()).get()).isSameAs(value);
        });
        other.getCache("reads").put("k", null);
        await().atMost(PATIENCE).until(() -> cache.get("k").get() == null);
    }

    @ParameterizedTest
    @ValueSource(strings = {"blocking", "background"})
    void aThreadReadsItsOwnWritesWhileAnotherThreadReads(String name) {
        Cache cache = near.getCache(name);
        Cache shared = other.getCache(name);
        cache.put("k", "start");
        awaitHit(cache, "k");
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> {
            while (!done.get()) {
                cache.get("k");
                LockSupport.parkNanos(100_000);
            }
        });
        try {
            for (int i = 0; i < 20; i++) {
                String value = "v" + i;
                cache.put("k", value);
                do {
                    assertThat(cache.get("k", String.class)).isEqualTo(value);
                } while (!value.equals(shared.get("k", String.class)));
                if (i % 2 == 0) {
                    cache.evict("k");
                } else {
                    cache.clear();
                }
                do {
                    assertThat(cache.get("k")).isNull();
                } while (shared.get("k") != null);
            }
        } finally {
            done.set(true);
            reader.join();
        }
    }

    @Test
    void modifyingAKeyAfterAReadDoesNotAffectTheCache() {
        Cache cache = near.getCache("mutable");
        // The two strings have the same hash code.
        List<String> list = new ArrayList<>(List.of("Aa"));
        int[] array = {1};
        cache.put(list, "list");
        cache.put(array, "array");
        awaitHit(cache, list);
        awaitHit(cache, array);
        list.set(0, "BB");
        array[0] = 2;
        assertThat(cache.get(list)).isNull();
        assertThat(cache.get(array)).isNull();
        assertThat(cache.get(new int[] {1}, String.class)).isEqualTo("array");
        cache.evict(List.of("Aa"));
        assertThat(cache.get(List.of("Aa"))).isNull();
    }

    @Test
    void anUnreadableEntryIsAMiss() {
        node.map("spring.cache.unreadable", Codecs.utf8(), Codecs.utf8()).put(CacheKeys.text("k"), "garbage");
        Cache cache = near.getCache("unreadable");
        assertThat(cache.get("k")).isNull();
        assertThat(cache.get("k", () -> "loaded")).isEqualTo("loaded");
        awaitHit(cache, "k");
    }

    @Test
    void readsThroughTheNearCacheExtendTheTimeToIdle() {
        var stored = node.map("spring.cache.idle", Codecs.utf8(), Codecs.bytes());
        try (var writer = new ElastickvCacheManager(node, NEAR.withTimeToIdle(Duration.ofHours(1)));
                var reader = new ElastickvCacheManager(node, NEAR.withTimeToIdle(Duration.ofDays(10)))) {
            writer.getCache("idle").put("k", "1");
            awaitHit(reader.getCache("idle"), "k");
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(stored.getVersioned(CacheKeys.text("k"))
                                    .orElseThrow()
                                    .expiresAt()
                                    .orElseThrow())
                            .isAfter(Instant.now().plus(Duration.ofDays(9))));
        }
    }
}
