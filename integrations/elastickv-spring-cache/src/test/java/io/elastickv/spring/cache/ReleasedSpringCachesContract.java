package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.ReleasedDataContract;
import io.elastickv.embedded.TestEngine;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.SimpleKey;

/** Tests the entries of Spring caches that a release stored. */
abstract class ReleasedSpringCachesContract extends ReleasedDataContract {
    private static final CacheSettings DEFAULTS = CacheSettings.defaults();
    private static final Map<String, CacheSettings> CACHES = Map.of(
            "plain", DEFAULTS,
            "encoded", DEFAULTS.withValues(String.class, Codecs.utf8()),
            "bounded", DEFAULTS.withMaxSize(100).withMaxBytes(1 << 20),
            "expiring", DEFAULTS.withTimeToIdle(Duration.ofHours(1)).withTimeToLive(Duration.ofDays(36_500)));
    private static final List<Object> KEYS =
            List.of("text", 7L, SimpleKey.EMPTY, new SimpleKey("a", LocalDate.of(2026, 1, 2)));

    ReleasedSpringCachesContract(String archive, int subnet) {
        super(archive, TestEngine.BUILT_IN, subnet, 1);
    }

    @Override
    protected void write(ElastickvNode node, Properties notes) {
        inEachCache(node, cache -> {
            KEYS.forEach(key -> cache.put(key, "value " + KEYS.indexOf(key)));
            cache.get("loaded", () -> "by the release");
            cache.put("null", null);
            cache.put("evicted", "outdated");
            cache.evict("evicted");
        });
    }

    @Override
    protected void check(ElastickvNode node, Properties notes, Source source) {
        inEachCache(node, cache -> {
            assertThat(KEYS)
                    .as(cache.getName())
                    .map(key -> cache.get(key, String.class))
                    .containsExactly("value 0", "value 1", "value 2", "value 3");
            assertThat(cache.get("loaded", () -> "again")).isEqualTo("by the release");
            assertThat(cache.get("null")).isNotNull().returns(null, Cache.ValueWrapper::get);
            assertThat(cache.get("evicted")).isNull();
        });
    }

    @Override
    protected void keepUsing(ElastickvNode node, Properties notes) {
        inEachCache(node, cache -> {
            assertThat(cache.evictIfPresent("loaded")).isTrue();
            assertThat(cache.get("loaded", () -> "again")).isEqualTo("again");
            cache.clear();
            assertThat(KEYS).allMatch(key -> cache.get(key) == null);
        });
    }

    private static void inEachCache(ElastickvNode node, Consumer<Cache> action) {
        try (ElastickvCacheManager manager = new ElastickvCacheManager(node, DEFAULTS, CACHES)) {
            CACHES.keySet().forEach(name -> action.accept(manager.getCache(name)));
        }
    }
}
