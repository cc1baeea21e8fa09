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
 * A named map of objects in the store, with the guarantees and exceptions of {@link KeyValueStore}. It needs no
 * creation, and what concerns all its entries costs what it holds. Neither keys nor values may be null;
 * {@link CodecException} says if one cannot be read. Thread-safe.
 */
public interface DistributedMap<K, V> {
    /** Its name. */
    String name();

    /** The same map with futures. */
    AsyncDistributedMap<K, V> async();

    /** The same map with another limit on each call. Calls on many entries have it for each page. */
    DistributedMap<K, V> withTimeout(Duration timeout);

    /**
     * The same map, whose writes all set this expiry. Without one the puts remove an expiry, and
     * {@link #compareAndSet}, {@link #compute} and {@link #merge} keep it.
     */
    DistributedMap<K, V> withExpiry(Expiry expiry);

    /**
     * The same map as a cache: soon after writes through it have made it larger, about those entries are removed that
     * were written longest ago, down to nine tenths of {@code entries}. Writers who are faster than that are slowed
     * down.
     */
    DistributedMap<K, V> withMaxSize(long entries);

    /** The value; empty if there is none. */
    Optional<V> get(K key);

    /** The value with its version and expiry. */
    Optional<Versioned<V>> getVersioned(K key);

    /** Whether there is a value, which is not transferred. */
    boolean containsKey(K key);

    /** The values that exist, each as of its own moment. */
    Map<K, V> getAll(Collection<? extends K> keys);

    /** Writes, and returns the new version. */
    long put(K key, V value);

    /** Writes each by itself; {@link OutcomeUnknownException} says if a part may be written. */
    void putAll(Map<? extends K, ? extends V> entries);

    /** Writes if there is no value, and returns whether it did. */
    boolean putIfAbsent(K key, V value);

    /** Writes, and returns the value before. */
    Optional<V> getAndPut(K key, V value);

    /** Writes if the key has this version, or for 0 does not exist; returns whether it did. */
    boolean compareAndSet(K key, long expectedVersion, V value);

    /** Removes, and returns whether there was a value. */
    boolean remove(K key);

    /** Removes if the key has this version; returns whether it did. */
    boolean compareAndRemove(K key, long expectedVersion);

    /** Removes, and returns the value before. */
    Optional<V> getAndRemove(K key);

    /** Removes each by itself, and returns how many existed. */
    long removeAll(Collection<? extends K> keys);

    /** Changes when a key expires, and returns whether it exists. */
    boolean expire(K key, Expiry expiry);

    /**
     * Replaces the value by what {@code function} makes of it, atomically, and returns that; null stands for none. The
     * function runs here, and again if the key has changed meanwhile, so it must have no side effects. One result takes
     * effect, once. Calls that have met on a key take turns from then on; if its turn does not come in time,
     * {@link OverloadedException} says so.
     */
    Optional<V> compute(K key, BiFunction<? super K, @Nullable V, @Nullable V> function);

    /**
     * The value, which {@code function} makes if there is none. Several callers may run theirs; all get the same value.
     */
    V computeIfAbsent(K key, Function<? super K, ? extends V> function);

    /** Writes {@code value} if there is none, and otherwise {@linkplain #compute computes} with the old one and it. */
    Optional<V> merge(K key, V value, BiFunction<? super V, ? super V, @Nullable V> function);

    /** Counts the entries, shard by shard. */
    long size();

    /** Removes the entries one by one; those that are written meanwhile may stay. */
    void clear();

    /** All entries, page by page and in no particular order. One that exists throughout is there exactly once. */
    Iterable<Map.Entry<K, V>> entries();

    /** As {@link #entries()}, those whose encoded key begins with the encoded {@code prefix}. */
    Iterable<Map.Entry<K, V>> entries(K prefix);

    /**
     * All entries as they were at one moment, with all or nothing of each transaction; at the cost of
     * {@link Backups#scan}.
     */
    Map<K, V> snapshot();

    /**
     * A view for code that takes a map. Values are copies, compared with {@code equals}; iterators are weakly
     * consistent.
     */
    ConcurrentMap<K, V> asMap();

    /** The changes of all entries. */
    Watch<K, V> watch();

    /** The changes of one entry. */
    Watch<K, V> watch(K key);

    /** Keeps up to so many entries that were read in this process, until it is closed. */
    NearCache<K, V> cached(int maxEntries);

    /** Under which key the store has an entry, such as for a {@link Batch}. */
    Bytes storeKey(K key);
}
