package io.elastickv.api;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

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
 * <p>A read from a near cache immediately reflects the writes that were made through the same cache. Other writes
 * become visible after a short delay, as soon as the cache's watch on the map reports them.
 *
 * <p>While the node is cut off from the cluster, the near cache keeps returning cached values until they reach the
 * {@linkplain NearCacheOptions#withMaxStaleness staleness limit}. The cache never returns an entry after the entry's
 * expiry time, as measured by this node's clock.
 *
 * <p>A near cache can be created before the cluster is available. The cache starts caching only after it has subscribed
 * to the changes of the map. Until then, the cache passes every read to the map.
 *
 * <p>A near cache is thread-safe. Callers share the cached values and must not modify them.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public interface NearCache<K, V> extends AutoCloseable {
    /**
     * Returns the cached value of a key, or reads the value from the map and caches it. The absence of a key is cached
     * too, unless {@link NearCacheOptions#withoutAbsentKeys} is used.
     *
     * @param key the key to read
     * @return the value, or an empty optional if the key is absent
     * @throws ElastickvException if the key is not cached and reading the map fails
     */
    Optional<V> get(K key);

    /**
     * Reads a key like {@link #get}, without blocking.
     *
     * @param key the key to read
     * @return a future of the value, which is already complete if the key is cached
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default CompletableFuture<Optional<V>> getAsync(K key) {
        throw new UnsupportedOperationException("getAsync");
    }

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
     * Removes a key from this cache, but not from the map. If a read of the key is in progress, the result of that read
     * is not cached.
     *
     * <p>Call this method after you have written the key directly to the map. The next read then returns the new value
     * at once, even if the cache has not yet been notified of the change.
     *
     * @param key the key to remove from this cache
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default void invalidate(K key) {
        throw new UnsupportedOperationException("invalidate");
    }

    /**
     * Removes all keys from this cache, as {@link #invalidate} does for one key.
     *
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default void invalidateAll() {
        throw new UnsupportedOperationException("invalidateAll");
    }

    /**
     * Returns the counters and the size of this cache.
     *
     * @return the current statistics
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default NearCacheStatistics statistics() {
        throw new UnsupportedOperationException("statistics");
    }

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
