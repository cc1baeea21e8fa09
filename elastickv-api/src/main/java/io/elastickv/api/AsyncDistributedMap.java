package io.elastickv.api;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DistributedMap} with futures. They complete on the node's callback executor; functions run there or on the
 * node's own threads. Thread-safe.
 */
public interface AsyncDistributedMap<K, V> {
    /** The same map, blocking. */
    DistributedMap<K, V> blocking();

    /** See {@link DistributedMap#get}. */
    CompletableFuture<Optional<V>> get(K key);

    /** See {@link DistributedMap#getVersioned}. */
    CompletableFuture<Optional<Versioned<V>>> getVersioned(K key);

    /** See {@link DistributedMap#containsKey}. */
    CompletableFuture<Boolean> containsKey(K key);

    /** See {@link DistributedMap#getAll}. */
    CompletableFuture<Map<K, V>> getAll(Collection<? extends K> keys);

    /** See {@link DistributedMap#put}. */
    CompletableFuture<Long> put(K key, V value);

    /** See {@link DistributedMap#putAll}. */
    CompletableFuture<Void> putAll(Map<? extends K, ? extends V> entries);

    /** See {@link DistributedMap#putIfAbsent}. */
    CompletableFuture<Boolean> putIfAbsent(K key, V value);

    /** See {@link DistributedMap#getAndPut}. */
    CompletableFuture<Optional<V>> getAndPut(K key, V value);

    /** See {@link DistributedMap#compareAndSet}. */
    CompletableFuture<Boolean> compareAndSet(K key, long expectedVersion, V value);

    /** See {@link DistributedMap#remove}. */
    CompletableFuture<Boolean> remove(K key);

    /** See {@link DistributedMap#compareAndRemove}. */
    CompletableFuture<Boolean> compareAndRemove(K key, long expectedVersion);

    /** See {@link DistributedMap#getAndRemove}. */
    CompletableFuture<Optional<V>> getAndRemove(K key);

    /** See {@link DistributedMap#removeAll}. */
    CompletableFuture<Long> removeAll(Collection<? extends K> keys);

    /** See {@link DistributedMap#expire}. */
    CompletableFuture<Boolean> expire(K key, Expiry expiry);

    /** See {@link DistributedMap#compute}. */
    CompletableFuture<Optional<V>> compute(K key, BiFunction<? super K, @Nullable V, @Nullable V> function);

    /** See {@link DistributedMap#computeIfAbsent}. */
    CompletableFuture<V> computeIfAbsent(K key, Function<? super K, ? extends V> function);

    /** See {@link DistributedMap#merge}. */
    CompletableFuture<Optional<V>> merge(K key, V value, BiFunction<? super V, ? super V, @Nullable V> function);

    /** See {@link DistributedMap#size}. */
    CompletableFuture<Long> size();

    /** See {@link DistributedMap#clear}. */
    CompletableFuture<Void> clear();
}
