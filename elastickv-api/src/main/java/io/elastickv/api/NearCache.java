package io.elastickv.api;

import java.util.Optional;

/**
 * Entries of a map in this process, dropped when its change stream says that they have changed. A read is never older
 * than what the stream has delivered, nor than a write through this cache; cut off from the cluster it stays as it was.
 * Callers share the values and must not change them. Thread-safe.
 */
public interface NearCache<K, V> extends AutoCloseable {
    /** From memory if it is there; that a key has no value is kept as well. */
    Optional<V> get(K key);

    /** See {@link DistributedMap#put}. */
    long put(K key, V value);

    /** See {@link DistributedMap#remove}. */
    boolean remove(K key);

    /** The map itself, whose reads are linearizable. */
    DistributedMap<K, V> map();

    /** Ends its watch; from then on every read goes to the map. */
    @Override
    void close();
}
