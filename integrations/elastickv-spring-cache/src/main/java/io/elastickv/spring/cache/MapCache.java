package io.elastickv.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NearCacheStatistics;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.internal.CallSpans;
import io.elastickv.embedded.internal.shared.ChangingSettings;
import io.elastickv.embedded.internal.shared.FailFast;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.spring.cache.CacheEntries.Found;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.util.ClassUtils;

/** A Spring cache that is stored in a distributed map. An empty {@code Optional} represents a cached null. */
final class MapCache implements Cache {
    /** Without this optional library, the application has no Spring transactions. */
    private static final boolean HAS_SPRING_TX = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronization", MapCache.class.getClassLoader());

    private final String name;
    private final ElastickvNode node;
    private final @Nullable ChangingSettings<CacheSettings> lookup;
    private final CacheCounters counters = new CacheCounters();
    private final CallSpans spans;
    private final CacheEntries entries;
    private final @Nullable NearReads near;
    private final BackgroundWrites writes;
    private final SharedLoads loads;
    private volatile DistributedMap<String, Optional<Object>> map;

    /** The last answer of the lookup. */
    private volatile CacheSettings lookedUp;

    /** @param lookup the source of later settings, or null if the settings never change */
    MapCache(
            ElastickvNode node,
            String name,
            CacheSettings settings,
            @Nullable ChangingSettings<CacheSettings> lookup,
            QueueBudget queues) {
        this.node = node;
        this.lookup = lookup;
        this.lookedUp = settings;
        this.name = name;
        this.map = settings.open(node, CacheEntries.MAP_PREFIX + name, settings.valueCodec());
        ElastickvNode failingFast = FailFast.viewOf(node);
        this.entries = new CacheEntries(failingFast, name, settings, counters);
        this.spans = entries.spans;
        this.near = settings.nearCache()
                .map(options -> new NearReads(failingFast, name, settings, options, entries))
                .orElse(null);
        this.writes = new BackgroundWrites(name, near != null ? near : entries, counters, queues);
        this.loads = new SharedLoads(node, entries, writes);
    }

    /**
     * Reports a use of this cache, and applies any change of its settings. Clearing does not count as a use, because
     * applications clear all listed caches.
     */
    @SuppressWarnings("ReferenceEquality") // The lookup returns the same object until the settings change.
    private void use(BooleanSupplier mayWait) {
        if (lookup != null && lookup.use(name, mayWait) != lookedUp) {
            synchronized (this) {
                CacheSettings latest = lookup.use(name, () -> false);
                if (latest != lookedUp) {
                    CacheSettings settings = latest.withKeysOf(entries.settings());
                    map = settings.open(node, map.name(), settings.valueCodec());
                    entries.change(settings);
                    lookedUp = latest;
                }
            }
        }
    }

    private void use() {
        use(() -> !ReactiveCallers.isCurrent());
    }

    /** Returns the near cache, or null if the current settings have no near cache. */
    private @Nullable NearReads nearReads() {
        return entries.settings().nearCache().isPresent() ? near : null;
    }

    /** Applies the setting {@code evictable} to the cluster now, instead of at the first read or write. */
    void announce() {
        entries.announce();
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
        return spans.call("get", () -> wrap(read(key)));
    }

    @Override
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
        return spans.call("get", () -> {
            Optional<Object> value = Objects.requireNonNullElse(read(key).value(), Optional.empty());
            if (type != null && value.isPresent() && !type.isInstance(value.get())) {
                throw new IllegalStateException("The value in the cache " + name + " is a "
                        + value.get().getClass().getName() + ", not a " + type.getName() + ".");
            }
            return typed(value);
        });
    }

    @Override
    public <T> @Nullable T get(Object key, Callable<T> loader) {
        return spans.call("get", () -> {
            Optional<Object> cached = read(key).value();
            try {
                return typed(cached != null ? cached : loads.load(entries.keyOf(key), () -> load(key, loader)));
            } catch (InterruptedException e) {
                throw failed(key, loader, e);
            }
        });
    }

    private Optional<Object> load(Object key, Callable<?> loader) {
        Optional<Object> value = spans.callApplication(() -> call(key, loader));
        if (inTransaction()) {
            // Other callers wait for this value, so it cannot be deferred. It may reflect uncommitted changes.
            String at = entries.keyOf(key);
            TransactionEnd.unlessCommitted(deferredEviction(at));
        }
        return value;
    }

    @Override
    public CompletableFuture<?> retrieve(Object key) {
        return spans.callAsync("retrieve", () -> readAsync(key).thenApply(MapCache::wrap));
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        return spans.callAsync("retrieve", () -> readOrLoad(key, loader));
    }

    private <T> CompletableFuture<T> readOrLoad(Object key, Supplier<CompletableFuture<T>> loader) {
        CompletableFuture<Found> read = readAsync(key);
        if (read.isDone() && !read.isCompletedExceptionally()) {
            Optional<Object> cached = read.join().value();
            if (cached != null) {
                return completedFuture(typed(cached));
            }
        }
        String at = entries.keyOf(key);
        boolean nested = loads.isLoading(at);
        long waitMillis = loads.waitMillis();
        Supplier<CompletableFuture<Optional<Object>>> load =
                () -> spans.continueAfter(spans.callApplication(loader)).thenApply(Optional::ofNullable);
        return read.thenCompose(found -> {
                    if (found.value() != null) {
                        return completedFuture(found.value());
                    }
                    return nested ? load.get() : loads.loadAsync(at, load, waitMillis);
                })
                .thenApply(value -> MapCache.<T>typed(value));
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        use();
        if (inTransaction()) {
            String at = entries.keyOf(key);
            Bytes encoded = entries.encode(value);
            TransactionEnd.defer(deferred(at, () -> spans.run("put", () -> write(at, encoded))), () -> discardCopy(at));
        } else {
            spans.run("put", () -> write(entries.keyOf(key), entries.encode(value)));
        }
    }

    private void discardCopy(String at) {
        entries.stale.putFailed(map.storeKey(at));
        invalidateNear(at);
    }

    private void write(String at, Bytes encoded) {
        if (mustNotBlock()) {
            writes.write(at, encoded);
        } else {
            try {
                awaitBeforePut(at, encoded);
                entries.put(at, encoded);
            } finally {
                invalidateNear(at);
            }
        }
    }

    private void awaitBeforePut(String key, Bytes value) {
        try {
            join(writes.applied(key));
        } catch (UnavailableException e) {
            entries.putFailed(key, value);
            throw e;
        }
    }

    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        use();
        return spans.call("putIfAbsent", () -> {
            String at = entries.keyOf(key);
            Bytes encoded = entries.encode(value);
            join(writes.applied(at));
            try {
                while (true) {
                    Found found = entries.read(at);
                    if (found.value() != null || entries.replace(at, found.version(), encoded)) {
                        return wrap(found);
                    }
                }
            } finally {
                invalidateNear(at);
            }
        });
    }

    @Override
    public void evict(Object key) {
        use();
        if (inTransaction()) {
            Runnable eviction = deferredEviction(entries.keyOf(key));
            TransactionEnd.defer(eviction, eviction);
        } else {
            spans.run("evict", () -> evict(entries.keyOf(key), mustNotBlock()));
        }
    }

    private Runnable deferredEviction(String at) {
        return deferred(at, () -> spans.run("evict", () -> evict(at, mustNotBlock())));
    }

    /**
     * Wraps a change that runs at the end of a transaction. The application cannot repeat such a change, so a failure
     * removes the old value even if the value is state, as the failure of a background write does.
     *
     * @param at the key, or null for a clear
     */
    private Runnable deferred(@Nullable String at, Runnable change) {
        return () -> {
            try {
                change.run();
            } catch (ElastickvException e) {
                if (!FullNode.isRefusal(e)) {
                    (near != null ? near : entries).failed(at);
                }
                throw e;
            }
        };
    }

    @Override
    public boolean evictIfPresent(Object key) {
        use();
        if (inTransaction()) {
            evict(key); // An earlier put of this transaction must not bring the entry back.
        }
        return spans.call("evictIfPresent", () -> evict(entries.keyOf(key), ReactiveCallers.isCurrent()));
    }

    private boolean evict(String at, boolean inBackground) {
        counters.evictions.increment();
        if (inBackground) {
            writes.write(at, null);
            return false;
        }
        try {
            join(writes.applied(at));
            return entries.remove(at);
        } catch (ElastickvException e) {
            entries.outdated(at);
            throw e;
        } finally {
            invalidateNear(at);
        }
    }

    /**
     * Removes a key from the near cache. This method is called after every write, even after a failed write, because a
     * failed write may still have been applied.
     */
    private void invalidateNear(String key) {
        if (near != null) {
            near.invalidate(key);
        }
    }

    @Override
    public void clear() {
        if (inTransaction()) {
            Runnable clear = deferred(null, this::clearNow);
            TransactionEnd.defer(clear, clear);
        } else {
            clearNow();
        }
    }

    private void clearNow() {
        spans.run("clear", () -> clear(mustNotBlock()));
    }

    @Override
    public boolean invalidate() {
        if (inTransaction()) {
            clear();
        }
        return spans.call("invalidate", () -> {
            clear(ReactiveCallers.isCurrent());
            return false;
        });
    }

    private void clear(boolean inBackground) {
        if (inBackground) {
            writes.clear();
        } else {
            try {
                join(writes.allApplied());
                entries.clear();
            } catch (ElastickvException e) {
                entries.stale.allFailed();
                throw e;
            } finally {
                if (near != null) {
                    near.invalidateAll();
                }
            }
        }
    }

    CacheStatistics statistics() {
        return counters.snapshot();
    }

    Optional<NearCacheStatistics> nearCacheStatistics() {
        return Optional.ofNullable(near).map(NearReads::statistics);
    }

    /** Waits for the background writes until the deadline, which is a value of {@link System#nanoTime}. */
    void close(long deadlineNanos) {
        writes.close(deadlineNanos);
        entries.close(deadlineNanos);
        if (near != null) {
            near.close();
        }
    }

    private boolean inTransaction() {
        return HAS_SPRING_TX && entries.settings().isTransactionAware() && TransactionEnd.isAhead();
    }

    private boolean mustNotBlock() {
        return entries.settings().writesInBackground() || ReactiveCallers.isCurrent();
    }

    private Found read(Object key) {
        use();
        Found found = pending(key);
        if (found == null) {
            NearReads local = nearReads();
            found = local != null ? local.read(key) : entries.read(entries.used(entries.keyOf(key)));
        }
        return counted(found);
    }

    private CompletableFuture<Found> readAsync(Object key) {
        use(() -> false);
        Found found = pending(key);
        if (found != null) {
            return completedFuture(counted(found));
        }
        NearReads local = nearReads();
        return (local != null ? local.readAsync(key) : entries.readAsync(entries.used(entries.keyOf(key))))
                .thenApply(this::counted);
    }

    /**
     * Returns the value that a key will have once the unfinished background writes and failed removals are applied.
     * Returns null if no such write affects the key.
     */
    private @Nullable Found pending(Object key) {
        var pending = writes.isIdle() ? null : writes.pending(entries.keyOf(key));
        if (pending != null) {
            return entries.decode(pending.value(), 0);
        }
        return entries.isRemoved(key) ? CacheEntries.ABSENT : null;
    }

    private Found counted(Found found) {
        (found.value() != null ? counters.hits : counters.misses).increment();
        return found;
    }

    /** Waits for a future, and throws the cause of a failure. */
    static <T> T waitFor(CompletableFuture<T> future) throws InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
        }
    }

    private void join(CompletableFuture<Boolean> earlierWrites) {
        try {
            waitFor(earlierWrites);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("The call was not applied, because its thread was interrupted while it"
                    + " waited for a background write to the cache " + name + ".");
        }
    }

    private static Optional<Object> call(Object key, Callable<?> loader) {
        try {
            return Optional.ofNullable(loader.call());
        } catch (Exception e) {
            throw failed(key, loader, e);
        }
    }

    private static ValueRetrievalException failed(Object key, Callable<?> loader, Exception cause) {
        if (cause instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        }
        return new ValueRetrievalException(key, loader, cause);
    }

    private static @Nullable ValueWrapper wrap(Found found) {
        return found.value() == null
                ? null
                : new SimpleValueWrapper(found.value().orElse(null));
    }

    // Spring makes the caller responsible for the type of a value.
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <T> @Nullable T typed(Optional<Object> value) {
        return (T) value.orElse(null);
    }
}
