package io.elastickv.api;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads and writes of any keys, see {@link KeyValueStore#transact}. All reads are of one moment, and see the
 * transaction's own writes. Each read checks those before it, so read many keys with {@link #getAll}. For the thread
 * that runs the body.
 */
public interface Transaction {
    /** The most keys that it may read or write. */
    int MAX_KEYS = 1_000;

    /** The most bytes of its keys and of the values that it writes. */
    int MAX_BYTES = 4 << 20;

    /** Reads a key. */
    default Optional<Bytes> get(Bytes key) {
        return Optional.ofNullable(getAll(List.of(key)).get(key));
    }

    /** Reads an entry of a map. */
    <K, V> Optional<V> get(DistributedMap<K, V> map, K key);

    /** The values that exist. */
    Map<Bytes, Bytes> getAll(Collection<Bytes> keys);

    /** Writes a key, without expiry. */
    default void put(Bytes key, Bytes value) {
        put(key, value, Expiry.never());
    }

    /** Writes a key. */
    void put(Bytes key, Bytes value, Expiry expiry);

    /** Writes an entry of a map, as its {@link DistributedMap#put} would. */
    <K, V> void put(DistributedMap<K, V> map, K key, V value);

    /** Deletes a key. */
    void delete(Bytes key);

    /** Removes an entry of a map. */
    default <K> void delete(DistributedMap<K, ?> map, K key) {
        delete(map.storeKey(key));
    }

    /** It commits only while this grant is held; otherwise {@link InvalidRequestException} says so. */
    void require(Fence fence);
}
