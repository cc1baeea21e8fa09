package io.elastickv.spring.cache;

import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;

/** A Spring cache that is stored in a distributed map. An empty {@code Optional} represents a cached null. */
final class MapCache implements Cache {
    private final String name;
    private final DistributedMap<String, Optional<Object>> map;
    private final PendingLoads loads;
    private final Coordination coordination;
    private final boolean nullValues;
    private final Map<String, CompletableFuture<Optional<Object>>> loading = new ConcurrentHashMap<>();

    MapCache(ElastickvNode node, String name, CacheSettings settings) {
        this.name = name;
        this.map = settings.open(node, "spring.cache." + name);
        this.loads = new PendingLoads(node, map, settings);
        this.coordination = node.coordination();
        this.nullValues = settings.allowsNullValues();
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public Object getNativeCache() {
        return map;
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
        return wrap(map.get(CacheKeys.text(key)));
    }

    @Override
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
        Optional<Object> value = map.get(CacheKeys.text(key)).orElse(Optional.empty());
        if (type != null && value.isPresent() && !type.isInstance(value.get())) {
            throw new IllegalStateException("The value in the cache " + name + " is a "
                    + value.get().getClass().getName() + ", not a " + type.getName() + ".");
        }
        return MapCache.<T>typed(value).orElse(null);
    }

    @Override
    public <T> @Nullable T get(Object key, Callable<T> loader) {
        String at = CacheKeys.text(key);
        return MapCache.<T>typed(map.get(at).orElseGet(() -> awaitLoad(key, at, loader)))
                .orElse(null);
    }

    @Override
    public CompletableFuture<?> retrieve(Object key) {
        return map.async().get(CacheKeys.text(key)).thenApply(MapCache::wrap);
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        String at = CacheKeys.text(key);
        // Before it calls the loader, this supplier reads the cache once more. Another request may have loaded the
        // value since this request found the key missing.
        Supplier<CompletableFuture<Optional<Object>>> load = () -> shared(
                at,
                () -> cachedOr(at, () -> loads.loadAsync(at, () -> loader.get().thenApply(this::stored))));
        return cachedOr(
                        at,
                        () -> earlierLoad(at)
                                .map(earlier -> earlier.thenCompose(any -> cachedOr(at, load)))
                                .orElseGet(load))
                .thenApply(value -> MapCache.<T>typed(value).orElse(null));
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        String at = CacheKeys.text(key);
        loads.cancel(at);
        map.put(at, stored(value));
    }

    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        String at = CacheKeys.text(key);
        while (!map.putIfAbsent(at, stored(value))) {
            ValueWrapper other = wrap(map.get(at));
            if (other != null) {
                return other;
            }
        }
        return null;
    }

    @Override
    public void evict(Object key) {
        evictIfPresent(key);
    }

    @Override
    public boolean evictIfPresent(Object key) {
        String at = CacheKeys.text(key);
        loads.cancel(at);
        return map.remove(at);
    }

    @Override
    public void clear() {
        loads.cancelAll();
        map.clear();
    }

    private CompletableFuture<Optional<Object>> cachedOr(
            String at, Supplier<CompletableFuture<Optional<Object>>> load) {
        return map.async()
                .get(at)
                .thenCompose(
                        found -> found.map(CompletableFuture::completedFuture).orElseGet(load));
    }

    /**
     * Returns the load of this cache key that is already running on this node, if there is one. The value that this
     * load returns may be stale, because the key may have been evicted after the load started and before the caller's
     * request began. The caller should therefore only wait for the load to finish, and then read the cache again.
     */
    private Optional<CompletableFuture<?>> earlierLoad(String at) {
        return Optional.ofNullable(loading.get(at));
    }

    /**
     * Starts loading a key's value on this thread. If this node is already loading that value, returns the future of
     * the running load instead. Requests on one node thus share a load, so at most one of them waits for the
     * cluster-wide lock that guards the loading of the key.
     */
    private CompletableFuture<Optional<Object>> shared(String at, Supplier<CompletableFuture<Optional<Object>>> load) {
        var start = new CompletableFuture<String>();
        var mine = start.thenCompose(any -> load.get()).whenComplete((value, failure) -> loading.remove(at));
        var running = loading.putIfAbsent(at, mine);
        if (running != null) {
            return running;
        }
        start.complete(at);
        return mine;
    }

    private Optional<Object> awaitLoad(Object key, String at, Callable<?> loader) {
        try {
            var earlier = earlierLoad(at);
            if (earlier.isPresent()) {
                earlier.get().get();
                Optional<Optional<Object>> cached = map.get(at);
                if (cached.isPresent()) {
                    return cached.get();
                }
            }
            return shared(at, () -> CompletableFuture.completedFuture(loadLocked(key, at, loader)))
                    .get();
        } catch (InterruptedException e) {
            throw failed(key, loader, e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : failed(key, loader, e.getCause());
        }
    }

    private Optional<Object> loadLocked(Object key, String at, Callable<?> loader) {
        // The lock name contains a digest of the cache key, because the key itself may be too long for a lock name.
        //
        // The lock may expire while the value is being loaded. The only consequence is that the value may be loaded
        // twice.
        String lock = "spring.cache:" + UUID.nameUUIDFromBytes(map.storeKey(at).toByteArray());
        try (Grant grant = coordination.mutex(lock).acquire()) {
            return map.get(at).orElseGet(() -> loads.load(at, () -> stored(call(key, loader))));
        } catch (InterruptedException e) {
            throw failed(key, loader, e);
        }
    }

    private static @Nullable Object call(Object key, Callable<?> loader) {
        try {
            return loader.call();
        } catch (Exception e) {
            throw failed(key, loader, e);
        }
    }

    private static ValueRetrievalException failed(Object key, Callable<?> loader, @Nullable Throwable cause) {
        if (cause instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        }
        return new ValueRetrievalException(key, loader, cause);
    }

    private Optional<Object> stored(@Nullable Object value) {
        if (value == null && !nullValues) {
            throw new IllegalArgumentException("The cache " + name + " does not allow null values. Exclude null results"
                    + " with @Cacheable(unless = \"#result == null\").");
        }
        return Optional.ofNullable(value);
    }

    private static @Nullable ValueWrapper wrap(Optional<Optional<Object>> found) {
        return found.map(value -> new SimpleValueWrapper(value.orElse(null))).orElse(null);
    }

    @SuppressWarnings("unchecked") // Spring makes the caller responsible for the type of a value.
    private static <T> Optional<T> typed(Optional<Object> value) {
        return (Optional<T>) value;
    }
}
