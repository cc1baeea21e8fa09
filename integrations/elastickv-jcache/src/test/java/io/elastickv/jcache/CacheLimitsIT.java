package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.Limits;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.expiry.CreatedExpiryPolicy;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class CacheLimitsIT {
    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(1)
                .requestTimeout(Duration.ofSeconds(30))
                .startAndAwaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void aValueAboveTheSizeLimitIsRefused() {
        var cache = cache(manager(), "large");
        cache.put(1, "old");
        byte[] large = new byte[Limits.MAX_VALUE_BYTES];
        assertThatThrownBy(() -> cache.put(1, large)).hasCauseInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> cache.putIfAbsent(2, large)).hasCauseInstanceOf(InvalidRequestException.class);
        assertThat(cache.get(1)).isEqualTo("old");
    }

    @Test
    void propertiesSetTheExpiryOfCachesWithoutAnExpiryPolicy() {
        var manager = manager("time-to-live=1h", "caches.com.shop.Article.time-to-live=2d");
        cache(manager, "other").put(1, "v");
        cache(manager, "com.shop.Article").put(1, "v");
        cache(manager, "shop.default-update-timestamps-region").put("table", 1L);
        manager.createCache(
                        "own",
                        new MutableConfiguration<>()
                                .setExpiryPolicyFactory(
                                        CreatedExpiryPolicy.factoryOf(javax.cache.expiry.Duration.TEN_MINUTES)))
                .put(1, "v");

        assertThat(minutesLeft("other")).isBetween(55L, 60L);
        assertThat(minutesLeft("com.shop.Article")).isBetween(2875L, 2880L);
        assertThat(minutesLeft("own")).isBetween(5L, 10L);
        assertThat(minutesLeft("shop.default-update-timestamps-region")).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aReadExtendsTheTimeToIdleUpToTheTimeToLive() {
        NodeInternals.of(cluster.node(1))
                .whenActive(ClusterFeature.MAP_POLICIES)
                .join();
        var manager = manager("time-to-idle=80m", "caches.both.time-to-live=PT1H");
        Map.of("idle", 100L, "both", 60L).forEach((name, minutes) -> {
            var cache = cache(manager, name);
            cache.put(1, "v");
            cluster.store(0).expire(onlyKey(name), Duration.ofMinutes(5));
            assertThat(cache.get(1)).isEqualTo("v");
            await().untilAsserted(() -> assertThat(minutesLeft(name)).isBetween(minutes - 5, minutes));
        });
    }

    @Test
    void aFailedConditionalWriteExtendsTheTimeToIdle() {
        var cache = cache(manager("time-to-idle=80m"), "compared");
        cache.put(1, "v");
        cluster.store(0).expire(onlyKey("compared"), Duration.ofMinutes(5));
        assertThat(cache.replace(1, "other", "new")).isFalse();
        await().untilAsserted(() -> assertThat(minutesLeft("compared")).isGreaterThan(80));
    }

    @Test
    void aSystemPropertyLimitsTheSize() {
        System.setProperty("elastickv.jcache.caches.bounded.max-size", "10");
        try {
            var cache = cache(manager(), "bounded");
            for (int key = 0; key < 100; key++) {
                cache.put(key, "v");
            }
            await().untilAsserted(() -> assertThat(cache).hasSizeBetween(5, 11));
        } finally {
            System.clearProperty("elastickv.jcache.caches.bounded.max-size");
        }
    }

    @Test
    void anInvalidPropertyIsNamed() {
        for (String setting :
                List.of("time-to-live=soon", "max-size=0", "evictable=maybe", "caches.a.b.ttl=1h", "caches.a=1")) {
            assertThatThrownBy(() -> manager(setting))
                    .isInstanceOf(CacheException.class)
                    .hasMessageContaining("elastickv.jcache." + setting.split("=", 2)[0]);
        }
    }

    private static long minutesLeft(String cache) {
        return cluster.store(0)
                .metadata(onlyKey(cache))
                .orElseThrow()
                .timeToLive()
                .map(Duration::toMinutes)
                .orElse(Long.MAX_VALUE);
    }

    private static Bytes onlyKey(String cache) {
        var map = cluster.node(0).map("jcache|default|" + cache, Codecs.bytes(), Codecs.bytes());
        return map.storeKey(map.entries().iterator().next().getKey());
    }

    private static Cache<Object, Object> cache(CacheManager manager, String name) {
        return manager.createCache(name, new MutableConfiguration<>());
    }

    private static CacheManager manager(String... settings) {
        var properties = new Properties();
        properties.putAll(Map.of(ElastickvCachingProvider.NODE, cluster.node(1)));
        for (String setting : settings) {
            String[] parts = setting.split("=", 2);
            properties.setProperty("elastickv.jcache." + parts[0], parts[1]);
        }
        return new ElastickvCachingProvider().getCacheManager(null, null, properties);
    }
}
