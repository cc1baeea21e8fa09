package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.NearCache;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.api.NearCacheStatistics;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import io.elastickv.embedded.internal.shared.NearHits;
import io.elastickv.embedded.internal.watch.KeyWatch;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A {@link NearCache} that loads entries from a map, and invalidates an entry when a watch reports a change. */
final class WatchedCache<K, V> implements NearCache<K, V>, NearHits<K, V> {
    private final StoreMap<K, V> map;
    private final NearEntries<V> entries;
    private final boolean cachesAbsentKeys;
    private final @Nullable Function<Object, @Nullable Object> keyCopier;
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final Watch.Registration registration;

    /**
     * True until the watch is registered, and from the watch's RESET event until its SYNCED event. Changes may be
     * missed during that time, so reads bypass the cache.
     */
    private volatile boolean resetting;

    private volatile boolean ended;

    /**
     * @param awaitWatch whether the constructor waits until the watch is registered. The constructor does not wait for
     *     a cluster that is unavailable.
     */
    @SuppressWarnings("ReferenceEquality") // KeyWatch returns the same watch if subscribing will wait.
    WatchedCache(StoreMap<K, V> map, NearCacheOptions options, KeyWatch<Bytes, Bytes> changes, boolean awaitWatch) {
        this.map = map;
        this.entries = new NearEntries<>(options, map.store()::nanoTime);
        this.cachesAbsentKeys = options.cachesAbsentKeys();
        this.keyCopier = options.keyCopier().orElse(null);
        Watch<Bytes, Bytes> watch = awaitWatch ? changes.withoutWaitingForCluster() : changes.withState();
        this.resetting = watch != changes;
        this.registration = watch.listen(this::changed, failure -> end());
    }

    private void changed(Change<Bytes, Bytes> change) {
        if (change.key() != null) {
            entries.invalidate(change.key());
        } else {
            resetting = true;
            entries.invalidateAll();
            resetting = change.kind() == Change.Kind.RESET;
        }
    }

    private void end() {
        ended = true;
        entries.invalidateAll();
    }

    @Override
    public Optional<V> get(K key) {
        if (resetting || ended) {
            misses.increment();
            return map.get(key);
        }
        Optional<V> cached = find(key);
        return cached != null ? cached : load(key);
    }

    @Override
    public CompletableFuture<Optional<V>> getAsync(K key) {
        if (resetting || ended) {
            misses.increment();
            return map.async().get(key);
        }
        return Futures.guarded(() -> {
            Optional<V> cached = find(key);
            return cached != null ? CompletableFuture.completedFuture(cached) : loadAsync(key);
        });
    }

    @Override
    public Optional<V> peek(K key) {
        Optional<V> cached = resetting || ended ? null : entries.find(map.storeKey(key));
        if (cached == null) {
            return Optional.empty();
        }
        hits.increment();
        return cached;
    }

    /** Returns the cached value, or null if the key must be loaded. Counts the hit or the miss. */
    @SuppressWarnings("NullableOptional") // An empty optional is a cached absence.
    private @Nullable Optional<V> find(K key) {
        Optional<V> cached = keyCopier == null ? null : entries.findByAlias(Objects.requireNonNull(key, "key"));
        if (cached == null) {
            cached = entries.find(map.storeKey(key));
        }
        (cached == null ? misses : hits).increment();
        MapRule rule = map.rule();
        if (cached != null && (rule.timeToIdle() != null || rule.bound() != null)) {
            Bytes at = map.storeKey(key);
            map.recordUse(at);
            cached.ifPresent(value -> map.keepAlive(at));
        }
        return cached;
    }

    private Optional<V> load(K key) {
        Bytes storeKey = map.storeKey(key);
        NearEntries<V>.Load load = entries.beginLoad(storeKey, aliasOf(key));
        try {
            return finish(load, storeKey, map.read(storeKey));
        } catch (RuntimeException | Error e) {
            load.abandon();
            throw e;
        }
    }

    private CompletableFuture<Optional<V>> loadAsync(K key) {
        Bytes storeKey = map.storeKey(key);
        NearEntries<V>.Load load = entries.beginLoad(storeKey, aliasOf(key));
        return map.asyncMap()
                .read(storeKey)
                .thenApply(found -> finish(load, storeKey, found))
                .whenComplete((value, failure) -> {
                    if (failure != null) {
                        load.abandon();
                    }
                });
    }

    private @Nullable Object aliasOf(K key) {
        return keyCopier == null ? null : keyCopier.apply(key);
    }

    /** Decodes the result of a load and offers the value to the cache. */
    private Optional<V> finish(NearEntries<V>.Load load, Bytes storeKey, Optional<VersionedValue> found) {
        Optional<V> value = found.map(stored -> map.decodeValue(storeKey, stored.value()));
        if (found.isPresent() || cachesAbsentKeys) {
            long expiresInNanos = found.flatMap(VersionedValue::expiresAt)
                    .map(expiry -> TimeUnit.NANOSECONDS.convert(Duration.between(Instant.now(), expiry)))
                    .map(this::lifetimeNanos)
                    .orElse(Long.MAX_VALUE);
            load.complete(value, found.map(stored -> stored.value().length()).orElse(0), expiresInNanos);
        } else {
            load.abandon();
        }
        return value;
    }

    /** Ends the hits on an entry while there is still time to extend its expiry, because a hit does not wait. */
    private long lifetimeNanos(long expiresInNanos) {
        Duration idle = map.rule().timeToIdle();
        if (idle == null) {
            return expiresInNanos;
        }
        long safeNanos = expiresInNanos - TimeUnit.MILLISECONDS.toNanos(IdleExpiry.marginMillis(idle));
        return Math.min(expiresInNanos, Math.max(safeNanos, idle.toNanos() / 8));
    }

    @Override
    public long put(K key, V value) {
        try {
            return map.put(key, value);
        } finally {
            invalidate(key);
        }
    }

    @Override
    public boolean remove(K key) {
        try {
            return map.remove(key);
        } finally {
            invalidate(key);
        }
    }

    @Override
    public void invalidate(K key) {
        entries.invalidate(map.storeKey(key));
    }

    @Override
    public void invalidateAll() {
        entries.invalidateAll();
    }

    @Override
    public NearCacheStatistics statistics() {
        return entries.statistics(hits.sum(), misses.sum());
    }

    @Override
    public DistributedMap<K, V> map() {
        return map;
    }

    @Override
    public void close() {
        registration.close();
        end();
    }
}
