package io.elastickv.api;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads and writes keys in any slots as part of a transaction. {@link KeyValueStore#transact} passes an instance to the
 * transaction's body. Use the instance only inside the body and only on the thread that runs the body.
 *
 * <pre>{@code
 * DistributedMap<String, Long> accounts = node.map("accounts", Codecs.utf8(), Codecs.int64());
 * long balance = node.store().transact(tx -> {
 *     long remaining = tx.get(accounts, "ann").orElse(0L) - 30;
 *     tx.put(accounts, "ann", remaining);
 *     tx.put(accounts, "bob", tx.get(accounts, "bob").orElse(0L) + 30);
 *     return remaining;
 * });
 * }</pre>
 *
 * <p>All reads see a consistent snapshot, together with the transaction's own writes. Writes are buffered until the
 * transaction commits. Each read also checks that the keys read earlier have not changed, so use {@link #getAll} to
 * read many keys. If an earlier key has changed, the read aborts the attempt with a
 * {@link java.util.concurrent.CancellationException}, and the body runs again.
 *
 * <p>The methods throw {@link InvalidRequestException} if the transaction exceeds {@link #MAX_KEYS} or
 * {@link #MAX_BYTES}, and {@link IllegalStateException} if they are called after the body has returned.
 */
public interface Transaction {
    /** The maximum number of distinct keys that a transaction may read or write. */
    int MAX_KEYS = 1_000;

    /** The maximum total size, in bytes, of a transaction's keys and of the values that it writes (4 MiB). */
    int MAX_BYTES = 4 << 20;

    /**
     * Reads the value of a key.
     *
     * @param key the key to read
     * @return the value, or an empty optional if the key does not exist
     */
    default Optional<Bytes> get(Bytes key) {
        return Optional.ofNullable(getAll(List.of(key)).get(key));
    }

    /**
     * Reads an entry of a map.
     *
     * @param <K> the type of the map's keys
     * @param <V> the type of the map's values
     * @param map a map obtained from {@link ElastickvNode#map}
     * @param key the key of the entry
     * @return the value, or an empty optional if the map does not contain the key
     * @throws CodecException if the stored value cannot be decoded
     */
    <K, V> Optional<V> get(DistributedMap<K, V> map, K key);

    /**
     * Reads the values of several keys.
     *
     * @param keys the keys to read
     * @return the keys that exist and their values
     */
    Map<Bytes, Bytes> getAll(Collection<Bytes> keys);

    /**
     * Reads several entries of a map with one request to each shard.
     *
     * @param <K> the type of the map's keys
     * @param <V> the type of the map's values
     * @param map the map to read from
     * @param keys the keys to read
     * @return the entries that exist, in the order of the given keys
     */
    default <K, V> Map<K, V> getAll(DistributedMap<K, V> map, Collection<? extends K> keys) {
        Map<K, V> values = new LinkedHashMap<>();
        keys.forEach(key -> get(map, key).ifPresent(value -> values.put(key, value)));
        return values;
    }

    /**
     * Reads the value of a key together with its version and expiry time. A value that has been written but not
     * committed yet has the version 0, and its expiry time is estimated with this node's clock.
     *
     * @param key the key to read
     * @return the value, or an empty optional if the key does not exist
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default Optional<VersionedValue> getVersioned(Bytes key) {
        throw new UnsupportedOperationException("getVersioned");
    }

    /**
     * Changes the expiry of a key, and keeps its value and version.
     *
     * @param key the key to change
     * @param expiry the new expiry
     * @return whether the key exists
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default boolean expire(Bytes key, Expiry expiry) {
        throw new UnsupportedOperationException("expire");
    }

    /**
     * Sets the value of a key and removes any expiry.
     *
     * @param key the key to write
     * @param value the new value
     */
    default void put(Bytes key, Bytes value) {
        put(key, value, Expiry.never());
    }

    /**
     * Sets the value and the expiry of a key.
     *
     * @param key the key to write
     * @param value the new value
     * @param expiry the expiry of the key
     */
    void put(Bytes key, Bytes value, Expiry expiry);

    /**
     * Writes an entry of a map. The map's expiry and maximum size apply as they do for {@link DistributedMap#put}.
     *
     * @param <K> the type of the map's keys
     * @param <V> the type of the map's values
     * @param map a map obtained from {@link ElastickvNode#map}
     * @param key the key of the entry
     * @param value the new value
     * @throws IllegalArgumentException if the map was not obtained from a node
     */
    <K, V> void put(DistributedMap<K, V> map, K key, V value);

    /**
     * Deletes a key.
     *
     * @param key the key to delete
     */
    void delete(Bytes key);

    /**
     * Removes an entry from a map.
     *
     * @param <K> the type of the map's keys
     * @param map the map
     * @param key the key of the entry
     */
    default <K> void delete(DistributedMap<K, ?> map, K key) {
        delete(map.storeKey(key));
    }

    /**
     * Makes the commit depend on a lock, permit or leadership. If the lock, permit or leadership is not held when the
     * transaction commits, nothing is written and {@link KeyValueStore#transact} throws
     * {@link InvalidRequestException}.
     *
     * @param fence the fencing token of the lock, permit or leadership that must be held
     */
    void require(Fence fence);
}
