package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.ReleasedDataContract;
import io.elastickv.embedded.TestEngine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import javax.cache.Cache;
import javax.cache.CacheManager;
import javax.cache.configuration.MutableConfiguration;
import org.junit.jupiter.api.Test;

/** Tests the JCache entries that a release stored, in caches with and without limits. */
abstract class ReleasedCachesContract extends ReleasedDataContract {
    private static final Map<String, Long> ENTRIES = Map.of("put", 1L, "absent", 2L, "replaced", 3L, "processed", 4L);

    ReleasedCachesContract(String archive, int subnet) {
        super(archive, TestEngine.BUILT_IN, subnet, 1);
    }

    @Override
    protected void write(ElastickvNode node, Properties notes) {
        inEachCache(node, cache -> {
            cache.putAll(Map.of("put", 1L, "replaced", 0L, "removed", 0L));
            cache.putIfAbsent("absent", 2L);
            cache.replace("replaced", 0L, 3L);
            cache.remove("removed");
            add(cache, "processed", 4);
        });
    }

    @Override
    protected void check(ElastickvNode node, Properties notes, Source source) {
        inEachCache(node, cache -> {
            assertThat(cache.getAll(ENTRIES.keySet())).as(cache.getName()).isEqualTo(ENTRIES);
            assertThat(cache).map(Cache.Entry::getKey).containsExactlyInAnyOrderElementsOf(ENTRIES.keySet());
        });
    }

    @Override
    protected void keepUsing(ElastickvNode node, Properties notes) {
        inEachCache(node, cache -> {
            assertThat(cache.putIfAbsent("absent", 9L)).isFalse();
            assertThat(cache.replace("replaced", 3L, 9L)).isTrue();
            assertThat(cache.remove("put", 1L)).isTrue();
            add(cache, "processed", 1);
            assertThat(cache.getAll(ENTRIES.keySet())).isEqualTo(Map.of("absent", 2L, "replaced", 9L, "processed", 5L));
            cache.clear();
            assertThat(cache).isEmpty();
        });
    }

    @Test
    void onlyTheEntriesWithAnExpiryEndAfterTheUpgrade() throws Exception {
        travelTo("killed", Duration.ofHours(2));
        inEachCache(
                open("killed"),
                cache -> assertThat(cache.getAll(ENTRIES.keySet()))
                        .as(cache.getName())
                        .isEqualTo(List.of("eternal", "bounded").contains(cache.getName()) ? ENTRIES : Map.of()));
    }

    private static void add(Cache<String, Long> cache, String key, long amount) {
        cache.invoke(key, (entry, arguments) -> {
            entry.setValue(entry.exists() ? entry.getValue() + amount : amount);
            return null;
        });
    }

    private static void inEachCache(ElastickvNode node, Consumer<Cache<String, Long>> action) {
        Properties properties = new Properties();
        properties.putAll(Map.of(ElastickvCachingProvider.NODE, node));
        properties.setProperty("elastickv.jcache.caches.bounded.max-size", "100");
        properties.setProperty("elastickv.jcache.caches.live.time-to-live", "1h");
        properties.setProperty("elastickv.jcache.caches.both.time-to-idle", "1h");
        properties.setProperty("elastickv.jcache.caches.both.time-to-live", "1d");
        try (CacheManager manager = new ElastickvCachingProvider().getCacheManager(null, null, properties)) {
            for (String name : List.of("eternal", "bounded", "live", "both")) {
                action.accept(manager.createCache(name, new MutableConfiguration<String, Long>()));
            }
        }
    }
}
