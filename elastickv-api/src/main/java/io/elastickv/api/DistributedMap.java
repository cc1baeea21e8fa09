package io.elastickv.api;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A named map of Java objects that is stored in the cluster. Obtain a map from {@link ElastickvNode#map}; there is no
 * separate step to create the map. Implementations are thread-safe.
 *
 * <pre>{@code
 * DistributedMap<String, Long> visits = node.map("visits", Codecs.utf8(), Codecs.int64());
 * visits.put("ann", 1L);
 * visits.merge("ann", 1L, Long::sum);
 * long count = visits.get("ann").orElse(0L); // 2
 * }</pre>
 *
 * <p>Each entry is an ordinary key of the store, so operations have the guarantees and exceptions described in
 * {@link KeyValueStore}. Keys and values must not be null. An operation throws {@link CodecException} if a stored key
 * or value cannot be decoded.
 *
 * <p>{@link #size}, {@link #clear} and {@link #entries()} take time proportional to the size of this map, not of the
 * whole store.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public interface DistributedMap<K, V> {
    /**
     * Returns the name of this map.
     *
     * @return the name that was passed to {@link ElastickvNode#map}
     */
    String name();

    /**
     * Returns a view of this map whose operations return futures.
     *
     * @return the asynchronous view, which has the same timeout, expiry and maximum size
     */
    AsyncDistributedMap<K, V> async();

    /**
     * Returns a view of this map with a different timeout. For operations that process many entries page by page, the
     * timeout applies to each page.
     *
     * @param timeout the maximum duration of each operation
     * @return a view with the given timeout
     * @throws IllegalArgumentException if {@code timeout} is not positive
     */
    DistributedMap<K, V> withTimeout(Duration timeout);

    /**
     * Returns a view of this map that sets the given expiry on every entry that it writes.
     *
     * <p>Without {@code withExpiry} and without an expiry in the map's {@link #policy}, the effect of a write on an
     * entry's existing expiry depends on the method. {@link #put}, {@link #putAll} and {@link #getAndPut} remove the
     * expiry. {@link #compareAndSet}, {@link #compute} and {@link #merge} keep the expiry.
     *
     * @param expiry the expiry for all writes through the view
     * @return a view with the given expiry
     */
    DistributedMap<K, V> withExpiry(Expiry expiry);

    /**
     * Returns a view of this map that limits the number of entries, for use as a cache.
     *
     * <p>When writes through the view make the map exceed the limit, entries are evicted in the background. Eviction
     * removes approximately the least recently written entries, until the map is at 90 % of the limit. The map can
     * therefore exceed the limit temporarily. If writers add entries faster than eviction removes entries, the writers
     * are slowed down.
     *
     * <p>For each writing node, the map can exceed the limit by a quarter or by 1,000 entries, whichever is more.
     * Further writes are still applied, but each response waits for the eviction, for at most half of the request's
     * remaining timeout. A writing node checks the map's size every two seconds, or sooner after many writes. Near the
     * limit, the node checks within 100 ms of a write.
     *
     * <p>Eviction chooses one cutoff age for the whole map, and estimates the cutoff from a sample if the map has more
     * than 16,384 entries. The order of writes is exact within a shard and approximate between shards. A node can
     * compare ages between shards only for entries that are newer than the node's own first write to the map. Of the
     * older entries, the node evicts the same fraction from every shard. On average, an evicted entry costs 11 to 20
     * listed keys and one delete, regardless of the map's size.
     *
     * @param entries the maximum number of entries
     * @return a view with the given limit
     * @throws IllegalArgumentException if {@code entries} is not positive
     */
    DistributedMap<K, V> withMaxSize(long entries);

    /**
     * Replaces the policy of this map. The cluster stores the policy, and all connected nodes apply it when this method
     * returns.
     *
     * <p>Every write by a registered function or through a map object, also in a transaction, restarts the entry's time
     * to live and time to idle. An expiry from {@link #withExpiry} or {@link #expire} takes precedence until the
     * entry's next write. Existing entries get the policy's expiry with their next write, but a maximum size starts to
     * evict at once.
     *
     * @param policy the new policy, or {@link MapPolicy#none()} for no limits, not even those of the default policy
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default void setPolicy(MapPolicy policy) {
        throw new UnsupportedOperationException("setPolicy");
    }

    /** {@return the policy that this node applies to this map} */
    default MapPolicy policy() {
        return MapPolicy.none();
    }

    /**
     * Exempts this map from the default policy, without blocking. This node follows at once, and the other nodes within
     * seconds. A library whose entries must not disappear calls this method whenever it opens its map. A policy that is
     * set for the map's name still applies.
     *
     * @return this map
     */
    default DistributedMap<K, V> exemptFromDefaultPolicy() {
        return this;
    }

    /**
     * Returns the cluster-wide lock of a key, whether or not the map contains the key. The lock is an ordinary
     * {@link Coordination#lock} with the default lease. It excludes other holders, but does not block reads or writes.
     *
     * @param key the key
     * @return the lock, which this method does not acquire
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default FencedLock lockFor(K key) {
        throw new UnsupportedOperationException("lockFor");
    }

    /**
     * Reads the value of a key.
     *
     * @param key the key to read
     * @return the value, or an empty optional if the map does not contain the key
     */
    Optional<V> get(K key);

    /**
     * Reads the value of a key together with its version and expiry.
     *
     * @param key the key to read
     * @return the versioned value, or an empty optional if the map does not contain the key
     */
    Optional<Versioned<V>> getVersioned(K key);

    /**
     * Checks whether the map contains a key, without transferring the value.
     *
     * @param key the key to look for
     * @return {@code true} if the map contains the key
     */
    boolean containsKey(K key);

    /**
     * Reads the values of several keys. The keys may be read at different times, so the result is not a consistent
     * snapshot.
     *
     * @param keys the keys to read
     * @return the keys that exist and their values
     */
    Map<K, V> getAll(Collection<? extends K> keys);

    /**
     * Sets the value of a key.
     *
     * @param key the key to write
     * @param value the new value
     * @return the new version of the entry
     */
    long put(K key, V value);

    /**
     * Sets the values of several keys. Each entry is written separately, so the operation as a whole is not atomic.
     *
     * @param entries the keys and their new values
     * @throws OutcomeUnknownException if the operation failed after some of the entries may have been written
     */
    void putAll(Map<? extends K, ? extends V> entries);

    /**
     * Adds an entry if the map does not contain the key.
     *
     * @param key the key to add
     * @param value the value
     * @return {@code true} if the entry was added
     */
    boolean putIfAbsent(K key, V value);

    /**
     * Sets the value of a key and returns the previous value.
     *
     * @param key the key to write
     * @param value the new value
     * @return the previous value, or an empty optional if the map did not contain the key
     */
    Optional<V> getAndPut(K key, V value);

    /**
     * Sets the value of a key if the entry has the expected version.
     *
     * @param key the key to write
     * @param expectedVersion the {@linkplain Versioned#version() version} that the entry must have, or 0 if the entry
     *     must not exist
     * @param value the new value
     * @return {@code true} if the value was written
     */
    boolean compareAndSet(K key, long expectedVersion, V value);

    /**
     * Removes an entry.
     *
     * @param key the key to remove
     * @return {@code true} if the map contained the key
     */
    boolean remove(K key);

    /**
     * Removes an entry if the entry has the expected version.
     *
     * @param key the key to remove
     * @param expectedVersion the {@linkplain Versioned#version() version} that the entry must have
     * @return {@code true} if the entry was removed
     */
    boolean compareAndRemove(K key, long expectedVersion);

    /**
     * Removes an entry and returns its value.
     *
     * @param key the key to remove
     * @return the previous value, or an empty optional if the map did not contain the key
     */
    Optional<V> getAndRemove(K key);

    /**
     * Removes several entries. The operation as a whole is not atomic.
     *
     * @param keys the keys to remove
     * @return the number of entries that existed
     * @throws OutcomeUnknownException if the operation failed after some of the entries may have been removed
     */
    long removeAll(Collection<? extends K> keys);

    /**
     * Changes the expiry of an entry.
     *
     * @param key the key of the entry
     * @param expiry the new expiry, which must not be {@link Expiry#keep()}
     * @return {@code true} if the map contained the key
     * @throws InvalidRequestException if {@code expiry} is {@link Expiry#keep()}
     */
    boolean expire(K key, Expiry expiry);

    /**
     * Atomically replaces the value of a key with the result of a function.
     *
     * <p>The function runs in the calling process and must not have side effects, because the function may run several
     * times. If another operation changes the entry before the function's result is stored, the function runs again.
     * Only one result is stored, and only once.
     *
     * <p>After the first conflict on a key, the node queues its {@code compute} calls for that key and runs one call at
     * a time. Without the queue, concurrent calls could keep forcing each other to run again.
     *
     * @param key the key to update
     * @param function a function that computes the new value from the key and the current value. The current value is
     *     null if there is no entry. The function returns null to remove the entry.
     * @return the new value, or an empty optional if the function returned null
     * @throws OverloadedException if the computation waited in the queue until its timeout
     */
    Optional<V> compute(K key, BiFunction<? super K, @Nullable V, @Nullable V> function);

    /**
     * Returns the value of a key, and first creates the value if the map does not contain the key. Concurrent callers
     * may each run their function, but only one result is stored, and all callers receive that result.
     *
     * @param key the key to read or add
     * @param function creates the value from the key; must not return null
     * @return the existing or newly stored value
     */
    V computeIfAbsent(K key, Function<? super K, ? extends V> function);

    /**
     * Adds an entry, or atomically combines the given value with the existing value. As with {@link #compute}, the
     * function may run several times and must not have side effects.
     *
     * @param key the key to update
     * @param value the value to store if there is no entry. If there is an entry, this value is combined with the
     *     entry's value.
     * @param function receives the existing value and {@code value}; returns the new value, or null to remove the entry
     * @return the new value, or an empty optional if the entry was removed
     * @throws OverloadedException if contention on the key prevented the update within the timeout
     */
    Optional<V> merge(K key, V value, BiFunction<? super V, ? super V, @Nullable V> function);

    /**
     * Counts the entries. The shards are counted at different times, so the count is not exact while the map is being
     * changed.
     *
     * @return the number of entries
     */
    long size();

    /**
     * Removes all entries. The operation is not atomic, and entries that are written concurrently may remain.
     *
     * @throws OutcomeUnknownException if the operation failed after some of the entries may have been removed
     */
    void clear();

    /**
     * Returns all entries, in no particular order. An entry that exists during the whole iteration is returned exactly
     * once.
     *
     * @return an iterable that fetches the entries page by page
     */
    Iterable<Map.Entry<K, V>> entries();

    /**
     * Returns the entries whose encoded key starts with the encoded prefix. The guarantees are the same as for
     * {@link #entries()}.
     *
     * @param prefix the prefix, which is encoded with the map's key codec
     * @return an iterable that fetches the matching entries page by page
     */
    Iterable<Map.Entry<K, V>> entries(K prefix);

    /**
     * Returns all entries in ascending key order, as a range that can be narrowed. Reading the range sends requests to
     * all shards and merges the results. See {@link KeyRange} for the guarantees.
     *
     * <pre>{@code
     * var events = node.map("events", OrderedCodecs.int64(), Codecs.utf8());
     * events.range().from(100L).before(200L).forEach(System.out::println);
     * }</pre>
     *
     * @return the range of all entries
     * @throws InvalidRequestException if the map's key codec does not {@linkplain Codec#preservesOrder preserve order}
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default KeyRange<K, V> range() {
        throw new UnsupportedOperationException("range");
    }

    /**
     * Declares an index with at most one term per entry. Declare the index on every instance when the instance starts.
     * This method sends no request: the node indexes its replicas in the background, and keeps the index until the node
     * is closed or the index is {@linkplain MapIndex#drop dropped}. Declaring the same index again reuses it.
     *
     * @param <T> the type of the terms
     * @param name the name of the index within this map, of 1 to 256 characters
     * @param terms encodes the terms; equal terms must have equal bytes
     * @param term computes the term of a value, or returns null to leave the entry out
     * @return a query for all entries that have a term, which can be narrowed
     * @throws InvalidRequestException if the name is invalid, or the map already has 32 indexes on this node
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default <T> MapIndex<K, V, T> index(String name, Codec<T> terms, MapIndex.Extractor<? super V, ? extends T> term) {
        throw new UnsupportedOperationException("index");
    }

    /**
     * Declares an index with any number of terms per entry, such as tags. Otherwise works like {@link #index}.
     *
     * @param <T> the type of the terms
     * @param name the name of the index within this map
     * @param terms encodes each term
     * @param allTerms computes the terms of a value; nulls and duplicates are ignored
     * @return a query for all entries that have a term, which can be narrowed
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default <T> MapIndex<K, V, T> multiIndex(
            String name, Codec<T> terms, MapIndex.Extractor<? super V, ? extends Collection<? extends T>> allTerms) {
        throw new UnsupportedOperationException("multiIndex");
    }

    /**
     * Reads a consistent snapshot of all entries. The snapshot contains either all or none of the changes that a
     * transaction made to this map. This method is as expensive as {@link Backups#scan}.
     *
     * @return a copy of the entries
     */
    Map<K, V> snapshot();

    /**
     * Returns a view of this map for code that expects a {@link ConcurrentMap}. The view returns copies of the stored
     * values and compares values with {@code equals}. Its iterators are weakly consistent. Bulk removals from its
     * values or entries remove only the values that they have tested. Its key set reads no values.
     *
     * @return a view that reads and writes this map
     */
    ConcurrentMap<K, V> asMap();

    /**
     * Returns a watch for changes to any entry of this map.
     *
     * @return the watch
     */
    Watch<K, V> watch();

    /**
     * Returns a watch for changes to one entry.
     *
     * @param key the key of the entry
     * @return the watch
     */
    Watch<K, V> watch(K key);

    /**
     * Creates a near cache, which is a local cache in front of this map. The cache keeps each entry that is read
     * through the cache in this process. Only the number of entries is limited. To also limit the size in bytes, or how
     * outdated a value may be, use {@link #nearCache}.
     *
     * @param maxEntries the maximum number of entries to keep
     * @return the near cache, which the caller must close
     * @throws IllegalArgumentException if {@code maxEntries} is not positive
     */
    NearCache<K, V> cached(int maxEntries);

    /**
     * Creates a near cache, which is a local cache in front of this map, with the given options. This method never
     * blocks. In the background, the cache subscribes to the changes of the map. Until that subscription is active, the
     * cache passes every read to the map.
     *
     * @param options the limits of the cache
     * @return the near cache, which the caller must close
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default NearCache<K, V> nearCache(NearCacheOptions options) {
        throw new UnsupportedOperationException("nearCache");
    }

    /**
     * Returns the key under which an entry is stored in the {@link KeyValueStore}. Use this method to access an entry
     * in a {@link Batch}, for example.
     *
     * @param key the key of the entry
     * @return the corresponding key of the store
     */
    Bytes storeKey(K key);
}
