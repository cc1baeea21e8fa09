package io.elastickv.api;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The asynchronous view of a {@link DistributedMap}, obtained from {@link DistributedMap#async()}. Implementations are
 * thread-safe.
 *
 * <pre>{@code
 * AsyncDistributedMap<String, Long> visits = node.map("visits", Codecs.utf8(), Codecs.int64()).async();
 * CompletableFuture<Optional<Long>> count = visits.merge("ann", 1L, Long::sum);
 * }</pre>
 *
 * <p>An operation reports a failure by completing its future exceptionally. Futures complete on the node's callback
 * executor. A function that you pass to {@link #compute} or a similar method runs either on that executor or on the
 * node's own threads.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public interface AsyncDistributedMap<K, V> {
    /**
     * Returns a view of this map whose operations block.
     *
     * @return the blocking view
     */
    DistributedMap<K, V> blocking();

    /**
     * Reads the value of a key. This method is the asynchronous form of {@link DistributedMap#get}.
     *
     * @param key the key to read
     * @return a future that completes with the value, or an empty optional if the map does not contain the key
     */
    CompletableFuture<Optional<V>> get(K key);

    /**
     * Reads the value of a key together with its version and expiry. This method is the asynchronous form of
     * {@link DistributedMap#getVersioned}.
     *
     * @param key the key to read
     * @return a future that completes with the versioned value, or an empty optional if the map does not contain the
     *     key
     */
    CompletableFuture<Optional<Versioned<V>>> getVersioned(K key);

    /**
     * Checks whether the map contains a key, without transferring the value. This method is the asynchronous form of
     * {@link DistributedMap#containsKey}.
     *
     * @param key the key to look for
     * @return a future that completes with {@code true} if the map contains the key
     */
    CompletableFuture<Boolean> containsKey(K key);

    /**
     * Reads the values of several keys. This method is the asynchronous form of {@link DistributedMap#getAll}.
     *
     * @param keys the keys to read
     * @return a future that completes with the keys that exist and their values
     */
    CompletableFuture<Map<K, V>> getAll(Collection<? extends K> keys);

    /**
     * Sets the value of a key. This method is the asynchronous form of {@link DistributedMap#put}.
     *
     * @param key the key to write
     * @param value the new value
     * @return a future that completes with the new version of the entry
     */
    CompletableFuture<Long> put(K key, V value);

    /**
     * Sets the values of several keys. This method is the asynchronous form of {@link DistributedMap#putAll}.
     *
     * @param entries the keys and their new values
     * @return a future that completes when the operation has finished
     */
    CompletableFuture<Void> putAll(Map<? extends K, ? extends V> entries);

    /**
     * Adds an entry if the map does not contain the key. This method is the asynchronous form of
     * {@link DistributedMap#putIfAbsent}.
     *
     * @param key the key to add
     * @param value the value
     * @return a future that completes with {@code true} if the entry was added
     */
    CompletableFuture<Boolean> putIfAbsent(K key, V value);

    /**
     * Sets the value of a key and returns the previous value. This method is the asynchronous form of
     * {@link DistributedMap#getAndPut}.
     *
     * @param key the key to write
     * @param value the new value
     * @return a future that completes with the previous value, or an empty optional if the map did not contain the key
     */
    CompletableFuture<Optional<V>> getAndPut(K key, V value);

    /**
     * Sets the value of a key if the entry has the expected version. This method is the asynchronous form of
     * {@link DistributedMap#compareAndSet}.
     *
     * @param key the key to write
     * @param expectedVersion the {@linkplain Versioned#version() version} that the entry must have, or 0 if the entry
     *     must not exist
     * @param value the new value
     * @return a future that completes with {@code true} if the value was written
     */
    CompletableFuture<Boolean> compareAndSet(K key, long expectedVersion, V value);

    /**
     * Removes an entry. This method is the asynchronous form of {@link DistributedMap#remove}.
     *
     * @param key the key to remove
     * @return a future that completes with {@code true} if the map contained the key
     */
    CompletableFuture<Boolean> remove(K key);

    /**
     * Removes an entry if the entry has the expected version. This method is the asynchronous form of
     * {@link DistributedMap#compareAndRemove}.
     *
     * @param key the key to remove
     * @param expectedVersion the {@linkplain Versioned#version() version} that the entry must have
     * @return a future that completes with {@code true} if the entry was removed
     */
    CompletableFuture<Boolean> compareAndRemove(K key, long expectedVersion);

    /**
     * Removes an entry and returns its value. This method is the asynchronous form of
     * {@link DistributedMap#getAndRemove}.
     *
     * @param key the key to remove
     * @return a future that completes with the previous value, or an empty optional if the map did not contain the key
     */
    CompletableFuture<Optional<V>> getAndRemove(K key);

    /**
     * Removes several entries. This method is the asynchronous form of {@link DistributedMap#removeAll}.
     *
     * @param keys the keys to remove
     * @return a future that completes with the number of entries that existed
     */
    CompletableFuture<Long> removeAll(Collection<? extends K> keys);

    /**
     * Changes the expiry of an entry. This method is the asynchronous form of {@link DistributedMap#expire}.
     *
     * @param key the key of the entry
     * @param expiry the new expiry, which must not be {@link Expiry#keep()}
     * @return a future that completes with {@code true} if the map contained the key
     */
    CompletableFuture<Boolean> expire(K key, Expiry expiry);

    /**
     * Atomically replaces the value of a key with the result of a function. This method is the asynchronous form of
     * {@link DistributedMap#compute}.
     *
     * @param key the key to update
     * @param function a function that computes the new value from the key and the current value. The current value is
     *     null if there is no entry. The function returns null to remove the entry.
     * @return a future that completes with the new value, or an empty optional if the function returned null
     */
    CompletableFuture<Optional<V>> compute(K key, BiFunction<? super K, @Nullable V, @Nullable V> function);

    /**
     * Returns the value of a key, and first creates the value if the map does not contain the key. This method is the
     * asynchronous form of {@link DistributedMap#computeIfAbsent}.
     *
     * @param key the key to read or add
     * @param function creates the value from the key; must not return null
     * @return a future that completes with the existing or newly stored value
     */
    CompletableFuture<V> computeIfAbsent(K key, Function<? super K, ? extends V> function);

    /**
     * Adds an entry, or atomically combines the given value with the existing value. This method is the asynchronous
     * form of {@link DistributedMap#merge}.
     *
     * @param key the key to update
     * @param value the value to store if there is no entry. If there is an entry, this value is combined with the
     *     entry's value.
     * @param function receives the existing value and {@code value}; returns the new value, or null to remove the entry
     * @return a future that completes with the new value, or an empty optional if the entry was removed
     */
    CompletableFuture<Optional<V>> merge(K key, V value, BiFunction<? super V, ? super V, @Nullable V> function);

    /**
     * Counts the entries. This method is the asynchronous form of {@link DistributedMap#size}.
     *
     * @return a future that completes with the number of entries
     */
    CompletableFuture<Long> size();

    /**
     * Removes all entries. This method is the asynchronous form of {@link DistributedMap#clear}.
     *
     * @return a future that completes when the operation has finished
     */
    CompletableFuture<Void> clear();

    /**
     * Adds an entry if the map does not contain the key, and otherwise reads the existing value.
     *
     * @param key the key to add
     * @param value the value
     * @return a future that completes with the existing value, or an empty optional if the entry was added
     */
    default CompletableFuture<Optional<V>> getAndPutIfAbsent(K key, V value) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("getAndPutIfAbsent"));
    }

    /**
     * Sets the value of a key if the map contains the key. Treats the expiry like {@link #compareAndSet}.
     *
     * @param key the key to write
     * @param value the new value
     * @return a future that completes with the previous value, or an empty optional if nothing was written
     */
    default CompletableFuture<Optional<V>> replace(K key, V value) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("replace"));
    }

    /**
     * Sets the value of a key if the entry has the expected value. Two values match if they are
     * {@linkplain java.util.Objects#deepEquals equal} or have the same encoding. Treats the expiry like
     * {@link #compareAndSet}.
     *
     * @param key the key to write
     * @param expected the value that the entry must have
     * @param value the new value
     * @return a future that completes with {@code true} if the value was written
     */
    default CompletableFuture<Boolean> replace(K key, V expected, V value) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("replace"));
    }

    /**
     * Removes an entry if the entry has the expected value. Values match as in {@link #replace(Object, Object,
     * Object)}.
     *
     * @param key the key to remove
     * @param expected the value that the entry must have
     * @return a future that completes with {@code true} if the entry was removed
     */
    default CompletableFuture<Boolean> remove(K key, V expected) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("remove"));
    }

    /**
     * Writes a value that the cluster deletes when this node closes or dies. This method is the typed form of
     * {@link Coordination#putEphemeralAsync}. The write sets no expiry and starts no eviction.
     *
     * @param key the key to write
     * @param value the new value
     * @param lease the {@linkplain Coordination#withLease lease duration}, from 1 second to 1 day
     * @return a future that completes with the handle of the value
     */
    default CompletableFuture<EphemeralEntry> putEphemeral(K key, V value, Duration lease) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("putEphemeral"));
    }
}
