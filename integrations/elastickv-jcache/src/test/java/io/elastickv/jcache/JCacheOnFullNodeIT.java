package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.Ballast;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.configuration.MutableCacheEntryListenerConfiguration;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.event.CacheEntryRemovedListener;
import javax.cache.integration.CacheLoader;
import javax.cache.integration.CacheWriter;
import org.junit.jupiter.api.Test;
import org.springframework.cache.jcache.JCacheCache;

class JCacheOnFullNodeIT {
    private static final String KEPT = ".default-update-timestamps-region";

    @Test
    void entriesAreRemovedAndLoadedWhileWritesAreRefused() {
        try (var cluster = Ballast.smallCluster(3)) {
            var properties = new Properties();
            properties.putAll(Map.of(ElastickvCachingProvider.NODE, cluster.node(1)));
            try (var manager = new ElastickvCachingProvider().getCacheManager(null, null, properties)) {
                var database = new Database();
                // A full node evicts all other caches, which would leave nothing to remove.
                var plain = manager.createCache("plain" + KEPT, new MutableConfiguration<Integer, String>());
                var cleared = manager.createCache("cleared" + KEPT, new MutableConfiguration<Integer, String>());
                var through = manager.createCache(
                        "through",
                        new MutableConfiguration<Integer, String>()
                                .setReadThrough(true)
                                .setCacheLoaderFactory(() -> database)
                                .setWriteThrough(true)
                                .setCacheWriterFactory(() -> database));
                for (int key = 0; key < 8; key++) {
                    plain.put(key, "v");
                    cleared.put(key, "v");
                    through.put(key, "v");
                }
                Ballast.fill(cluster);

                removeInEveryWay(plain);
                cleared.clear();
                assertThat(cleared).isEmpty();

                // The cache writer has stored the new value, but the full cache has refused it. The old cached value is
                // now outdated and must be gone.
                through.put(0, "new");
                through.putAll(Map.of(1, "new"));
                assertThat(through.get(0)).isEqualTo("new");
                assertThat(through.getAll(Set.of(1))).containsEntry(1, "new");
                assertThat(through.remove(2)).isTrue();
                assertThat(through.<String>invoke(0, (entry, none) -> {
                            String loaded = entry.getValue();
                            entry.remove();
                            return loaded;
                        }))
                        .isEqualTo("new");
                assertThat(database.rows).doesNotContainKeys(0, 2);

                // Spring's adapter loads a missing value in an entry processor.
                var computed = manager.createCache("computed", new MutableConfiguration<Integer, String>());
                var spring = new JCacheCache(manager.getCache("computed"));
                assertThat(spring.get(0, () -> "v")).isEqualTo("v");
                assertThatThrownBy(() -> spring.putIfAbsent(0, "v")).hasCauseInstanceOf(OverloadedException.class);
                computed.put(1, "v");
                // A result of true would tell every caller that it was the first.
                for (var cache : List.of(computed, through)) {
                    assertThatThrownBy(() -> cache.putIfAbsent(100, "v"))
                            .isInstanceOf(CacheException.class)
                            .hasCauseInstanceOf(OverloadedException.class);
                }
                assertThat(computed).isEmpty();
                Ballast.assertFull(cluster.node(1));
            }
        }
    }

    private static void removeInEveryWay(Cache<Integer, String> cache) {
        List<Integer> removed = new CopyOnWriteArrayList<>();
        CacheEntryRemovedListener<Integer, String> listener =
                events -> events.forEach(event -> removed.add(event.getKey()));
        cache.registerCacheEntryListener(
                new MutableCacheEntryListenerConfiguration<>(() -> listener, null, false, true));
        assertThat(cache.remove(0)).isTrue();
        assertThat(cache.remove(0)).isFalse();
        assertThat(cache.remove(1, "v")).isTrue();
        assertThat(cache.getAndRemove(2)).isEqualTo("v");
        cache.removeAll(Set.of(3));
        cache.invoke(4, (entry, none) -> {
            entry.remove();
            return null;
        });
        var iterator = cache.iterator();
        iterator.next();
        iterator.remove();
        assertThat(cache).hasSize(2);
        cache.removeAll();
        assertThat(cache).isEmpty();
        await().untilAsserted(() -> assertThat(removed).hasSize(8));
    }

    private static final class Database implements CacheLoader<Integer, String>, CacheWriter<Integer, String> {
        final Map<Integer, String> rows = new ConcurrentHashMap<>();

        @Override
        public String load(Integer key) {
            return rows.get(key);
        }

        @Override
        public Map<Integer, String> loadAll(Iterable<? extends Integer> keys) {
            Map<Integer, String> found = new HashMap<>();
            keys.forEach(key -> found.put(key, load(key)));
            return found;
        }

        @Override
        public void write(Cache.Entry<? extends Integer, ? extends String> entry) {
            rows.put(entry.getKey(), entry.getValue());
        }

        @Override
        public void writeAll(Collection<Cache.Entry<? extends Integer, ? extends String>> entries) {
            entries.forEach(this::write);
        }

        @Override
        public void delete(Object key) {
            rows.remove(key);
        }

        @Override
        public void deleteAll(Collection<?> keys) {
            keys.forEach(this::delete);
        }
    }
}
