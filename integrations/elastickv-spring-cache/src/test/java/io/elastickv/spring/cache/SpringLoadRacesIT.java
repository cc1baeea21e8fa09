package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.DistributedMap;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.Ballast;
import io.elastickv.embedded.LocalCluster;
import java.io.Serializable;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.cache.Cache;

/** Loads and evictions on three nodes. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SpringLoadRacesIT {
    private static LocalCluster cluster;

    private final String name = UUID.randomUUID().toString();

    @BeforeAll
    static void start() {
        cluster = Ballast.smallCluster(3);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"true,0,false", "true,1,false", "true,1,true", "false,0,false", "false,1,false", "false,1,true"})
    void anEvictionWinsOverAnEarlierLoad(boolean blocking, int evictingNode, boolean clear) {
        Cache evicting = cache(evictingNode, CacheSettings.defaults());
        Runnable evict = clear ? evicting::clear : () -> evicting.evict("k");
        Cache loading = cache(0, CacheSettings.defaults());
        var started = new CompletableFuture<Boolean>();
        var row = new CompletableFuture<String>();
        CompletableFuture<String> load = blocking
                ? CompletableFuture.supplyAsync(
                        () -> loading.get("k", () -> started.complete(true) ? row.join() : null))
                : loading.retrieve("k", () -> started.complete(true) ? row : null);
        await().until(started::isDone);

        evict.run();
        var afterEviction = loading.retrieve("k", () -> CompletableFuture.completedFuture("new"));
        row.complete("old");

        load.join();
        assertThat(afterEviction.join()).isEqualTo("new");
        assertThat(cache(2, CacheSettings.defaults()).get("k", String.class)).isEqualTo("new");
        assertThat(cluster.store(0).keys()).noneMatch(key -> key.toUtf8().contains("spring.loads"));
    }

    @Test
    void loadsRespectTheMaximumSize() {
        Cache cache = cache(0, CacheSettings.defaults().withMaxSize(3));
        IntStream.range(0, 6).forEach(key -> cache.get(key, () -> "v"));
        await().until(() -> mapOf(cache).size() <= 3);
        IntStream.range(6, 12)
                .forEach(key -> cache.retrieve(key, () -> CompletableFuture.completedFuture("v"))
                        .join());
        await().until(() -> mapOf(cache).size() <= 3);
    }

    @Test
    void keysWithBracesCanBeSpreadOverSlots() {
        Cache cache = cache(0, CacheSettings.defaults().withoutHashTags());
        IntStream.range(10, 20).forEach(key -> cache.put("/users/{id}/" + key, "v"));
        assertThat(cache.get("/users/{id}/10", String.class)).isEqualTo("v");
        var map = mapOf(cache);
        assertThat(map.asMap().keySet().stream()
                        .map(key -> KeySlot.of(map.storeKey(key)))
                        .distinct())
                .hasSizeGreaterThan(5);
    }

    static class Parent {
        Parent(int unused) {}
    }

    static final class Unreadable extends Parent implements Serializable {
        Unreadable() {
            super(0);
        }
    }

    @Test
    void aValueThatCannotBeDeserializedIsRejected() {
        assertThatThrownBy(() -> cache(0, CacheSettings.defaults()).put("k", new Unreadable()))
                .hasStackTraceContaining("no valid constructor");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void aFullNodeEvictsAndClears() {
        Cache cache = cache(1, CacheSettings.defaults());
        IntStream.range(0, 3).forEach(key -> cache.put(key, "v"));
        Ballast.fill(cluster);

        assertThat(cache.evictIfPresent(0)).isTrue();
        cache.clear();

        assertThat(mapOf(cache).size()).isZero();
    }

    private Cache cache(int node, CacheSettings settings) {
        return new ElastickvCacheManager(cluster.node(node), settings).getCache(name);
    }

    @SuppressWarnings("unchecked")
    private static DistributedMap<String, ?> mapOf(Cache cache) {
        return (DistributedMap<String, ?>) cache.getNativeCache();
    }
}
