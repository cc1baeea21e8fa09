package io.elastickv.spring.cache;

import io.elastickv.api.ElastickvNode;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;

/** Makes caches when they are asked for, each in the map {@code spring.cache.NAME}. Thread-safe. */
public final class ElastickvCacheManager implements CacheManager {
    private final ElastickvNode node;
    private final CacheSettings defaults;
    private final Map<String, Cache> caches = new ConcurrentHashMap<>();

    /** With the same settings for all caches. */
    public ElastickvCacheManager(ElastickvNode node, CacheSettings defaults) {
        this(node, defaults, Map.of());
    }

    /** With settings of their own for the caches in {@code named}. */
    public ElastickvCacheManager(ElastickvNode node, CacheSettings defaults, Map<String, CacheSettings> named) {
        this.node = Objects.requireNonNull(node, "node");
        this.defaults = Objects.requireNonNull(defaults, "defaults");
        named.forEach((name, settings) -> caches.put(name, new MapCache(node, name, settings)));
    }

    @Override
    public Cache getCache(String name) {
        return caches.computeIfAbsent(name, any -> new MapCache(node, name, defaults));
    }

    @Override
    public Collection<String> getCacheNames() {
        return Set.copyOf(caches.keySet());
    }
}
