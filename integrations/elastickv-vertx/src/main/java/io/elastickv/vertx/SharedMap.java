package io.elastickv.vertx;

import io.elastickv.api.DistributedMap;
import io.elastickv.api.Expiry;
import io.vertx.core.Future;
import io.vertx.core.shareddata.AsyncMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Presents a map to Vert.x. The methods that copy the whole map run on a worker thread. */
record SharedMap<K, V>(ElastickvClusterManager manager, DistributedMap<K, V> map) implements AsyncMap<K, V> {
    @Override
    public Future<V> get(K key) {
        return orNull(map.async().get(key));
    }

    @Override
    public Future<Void> put(K key, V value) {
        return manager.onContext(map.async().put(key, value)).mapEmpty();
    }

    @Override
    public Future<Void> put(K key, V value, long ttlMillis) {
        return expiring(ttlMillis, view -> view.put(key, value));
    }

    @Override
    public Future<V> putIfAbsent(K key, V value) {
        return orNull(map.async().getAndPutIfAbsent(key, value));
    }

    @Override
    public Future<V> putIfAbsent(K key, V value, long ttlMillis) {
        return expiring(ttlMillis, view -> view.putIfAbsent(key, value));
    }

    @Override
    public Future<V> replace(K key, V value) {
        return orNull(map.async().replace(key, value));
    }

    @Override
    public Future<V> replace(K key, V value, long ttlMillis) {
        return expiring(ttlMillis, view -> view.replace(key, value));
    }

    @Override
    public Future<Boolean> replaceIfPresent(K key, V expected, V value) {
        return manager.onContext(map.async().replace(key, expected, value));
    }

    @Override
    public Future<Boolean> replaceIfPresent(K key, V expected, V value, long ttlMillis) {
        return expiring(ttlMillis, view -> view.replaceIfPresent(key, expected, value));
    }

    @Override
    public Future<V> remove(K key) {
        return orNull(map.async().getAndRemove(key));
    }

    @Override
    public Future<Boolean> removeIfPresent(K key, V expected) {
        return manager.onContext(map.async().remove(key, expected));
    }

    @Override
    public Future<Void> clear() {
        return manager.onContext(map.async().clear());
    }

    @Override
    public Future<Integer> size() {
        return manager.onContext(map.async().size()).map(size -> (int) Math.min(size, Integer.MAX_VALUE));
    }

    @Override
    public Future<Set<K>> keys() {
        return manager.vertx().executeBlocking(() -> new HashSet<>(map.asMap().keySet()), false);
    }

    @Override
    public Future<List<V>> values() {
        return manager.vertx().executeBlocking(() -> new ArrayList<>(map.asMap().values()), false);
    }

    @Override
    public Future<Map<K, V>> entries() {
        return manager.vertx().executeBlocking(() -> new HashMap<>(map.asMap()), false);
    }

    private <T> Future<T> expiring(long ttlMillis, Function<SharedMap<K, V>, Future<T>> write) {
        return ttlMillis < 1
                ? Future.failedFuture(new IllegalArgumentException("ttl = " + ttlMillis + ": must be positive"))
                : write.apply(new SharedMap<>(manager, map.withExpiry(Expiry.after(Duration.ofMillis(ttlMillis)))));
    }

    private Future<V> orNull(CompletableFuture<Optional<V>> result) {
        return manager.onContext(result).map(found -> found.orElse(null));
    }
}
