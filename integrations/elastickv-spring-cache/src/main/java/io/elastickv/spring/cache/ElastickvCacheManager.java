package io.elastickv.spring.cache;

import io.elastickv.api.ElastickvNode;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;

/**
 * A Spring cache manager whose caches are shared by all nodes. A cache is created on first use, and its entries are
 * stored in the map {@code spring.cache.NAME}. Thread-safe.
 *
 * <pre>{@code
 * CacheManager manager =
 *         new ElastickvCacheManager(node, CacheSettings.defaults().withTimeToLive(Duration.ofMinutes(10)));
 * }</pre>
 */
public final class ElastickvCacheManager implements CacheManager {
    private final ElastickvNode node;
    private final CacheSettings defaults;
    private final Map<String, Cache> caches = new ConcurrentHashMap<>();

    /**
     * Creates a manager that uses the same settings for all caches.
     *
     * @param node the node that stores the entries
     * @param defaults the settings of all caches
     */
    public ElastickvCacheManager(ElastickvNode node, CacheSettings defaults) {
        this(node, defaults, Map.of());
    }

    /**
     * Creates a manager that has individual settings for some caches.
     *
     * @param node the node that stores the entries
     * @param defaults the settings of the caches that {@code named} does not list
     * @param named the individual settings, by cache name
     */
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
