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

/** A cache on a map, in which an empty value stands for null. */
final class MapCache implements Cache {
    private final String name;
    private final DistributedMap<String, Optional<Object>> map;
    private final Coordination coordination;
    private final boolean nullValues;
    private final Map<String, CompletableFuture<Optional<Object>>> loading = new ConcurrentHashMap<>();

    MapCache(ElastickvNode node, String name, CacheSettings settings) {
        this.name = name;
        this.map = settings.open(node, "spring.cache." + name);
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
            throw new IllegalStateException(
                    "cache " + name + " has a value of " + value.get().getClass() + ", not of " + type);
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
        Supplier<CompletableFuture<Optional<Object>>> load =
                () -> loader.get().thenCompose(value -> map.async().computeIfAbsent(at, any -> stored(value)));
        // It looks twice, as another load may have ended in between.
        return cachedOr(at, () -> shared(at, () -> cachedOr(at, load)))
                .thenApply(value -> MapCache.<T>typed(value).orElse(null));
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        map.put(CacheKeys.text(key), stored(value));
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
        return map.remove(CacheKeys.text(key));
    }

    @Override
    public void clear() {
        map.clear();
    }

    private CompletableFuture<Optional<Object>> cachedOr(
            String at, Supplier<CompletableFuture<Optional<Object>>> load) {
        return map.async()
                .get(at)
                .thenCompose(
                        found -> found.map(CompletableFuture::completedFuture).orElseGet(load));
    }

    /** Starts a load on this thread, unless one of the key runs here. So a node takes one place in a lock's queue. */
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
            return shared(at, () -> CompletableFuture.completedFuture(loadLocked(key, at, loader)))
                    .get();
        } catch (InterruptedException e) {
            throw failed(key, loader, e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : failed(key, loader, e.getCause());
        }
    }

    private Optional<Object> loadLocked(Object key, String at, Callable<?> loader) {
        // Keys may be longer than the names of locks. A lease that is lost only costs a second load.
        String lock = "spring.cache:" + UUID.nameUUIDFromBytes(map.storeKey(at).toByteArray());
        try (Grant grant = coordination.mutex(lock).acquire()) {
            return map.get(at).orElseGet(() -> {
                // Outside the call of the map, whose timeout is not meant for the loader.
                Optional<Object> value = stored(call(key, loader));
                return map.computeIfAbsent(at, any -> value);
            });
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
            throw new IllegalArgumentException("cache " + name + " takes no null values");
        }
        return Optional.ofNullable(value);
    }

    private static @Nullable ValueWrapper wrap(Optional<Optional<Object>> found) {
        return found.map(value -> new SimpleValueWrapper(value.orElse(null))).orElse(null);
    }

    @SuppressWarnings("unchecked") // Spring leaves the type of a value to its caller.
    private static <T> Optional<T> typed(Optional<Object> value) {
        return (Optional<T>) value;
    }
}
