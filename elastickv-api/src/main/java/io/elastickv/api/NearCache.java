package io.elastickv.api;

import java.util.Optional;

/**
 * An in-process cache of the entries of a {@link DistributedMap}. The cache watches the map and removes an entry when
 * the entry changes.
 *
 * <pre>{@code
 * try (NearCache<String, Long> cache = prices.cached(1_000)) {
 *     Optional<Long> price = cache.get("tea");
 * }
 * }</pre>
 *
 * <p>A read reflects all changes that the watch has delivered and all writes made through this cache. Other writes
 * become visible after a short delay. While the node is cut off from the cluster, the cache keeps returning the values
 * that it has.
 *
 * <p>A near cache can be created before the cluster is available. Until its watch is registered, the cache passes every
 * read to the map.
 *
 * <p>A near cache is thread-safe. Callers share the cached values and must not modify them.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public interface NearCache<K, V> extends AutoCloseable {
    /**
     * Returns the cached value of a key, or reads the value from the map and caches it. The absence of a key is cached
     * too.
     *
     * @param key the key to read
     * @return the value, or an empty optional if the key is absent
     * @throws ElastickvException if the key is not cached and reading the map fails
     */
    Optional<V> get(K key);

    /**
     * Writes an entry to the map, like {@link DistributedMap#put}, and removes the key from this cache.
     *
     * @param key the key to write
     * @param value the new value
     * @return the version of the new entry
     * @throws ElastickvException if the write fails or its outcome is unknown
     */
    long put(K key, V value);

    /**
     * Removes an entry from the map, like {@link DistributedMap#remove}, and from this cache.
     *
     * @param key the key to remove
     * @return whether the map contained the key
     * @throws ElastickvException if the removal fails or its outcome is unknown
     */
    boolean remove(K key);

    /**
     * Returns the underlying map, whose reads bypass the cache and are linearizable.
     *
     * @return the map
     */
    DistributedMap<K, V> map();

    /** Stops watching the map and empties the cache. The cache remains usable and passes every read to the map. */
    @Override
    void close();
}
