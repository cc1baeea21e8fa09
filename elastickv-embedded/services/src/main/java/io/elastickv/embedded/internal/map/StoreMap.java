package io.elastickv.embedded.internal.map;

import io.elastickv.api.AsyncDistributedMap;
import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Condition;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.FencedLock;
import io.elastickv.api.KeyRange;
import io.elastickv.api.MapIndex;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.NearCache;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.Versioned;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.Watch;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.client.CallGate;
import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.StoreRange;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.client.call.StoreCalls;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.eviction.SizeBounds;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import io.elastickv.embedded.internal.transaction.Bookkeeping;
import io.elastickv.embedded.internal.transaction.TransactionalMap;
import io.elastickv.embedded.internal.watch.Decoder;
import io.elastickv.embedded.internal.watch.KeyWatch;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link DistributedMap}. This class holds the settings of a map and runs the operations of {@link AsyncMap}
 * in blocking form.
 */
public sealed class StoreMap<K, V> implements TransactionalMap<K, V> permits StorePartitionedMap {
    private final Store store;
    private final MapServices services;
    private final MapFormat<K, V> format;
    private final @Nullable Expiry expiry;
    private final SizeBounds.@Nullable Bound bound;

    public StoreMap(Store store, MapServices services, MapFormat<K, V> format) {
        this(store, services, format, null, null);
    }

    /** Creates a map with the same entries and settings as {@code other}. */
    StoreMap(StoreMap<K, V> other) {
        this(other.store, other.services, other.format, other.expiry, other.bound);
    }

    private StoreMap(
            Store store,
            MapServices services,
            MapFormat<K, V> format,
            @Nullable Expiry expiry,
            SizeBounds.@Nullable Bound bound) {
        this.store = store;
        this.services = services;
        this.format = format;
        this.expiry = expiry;
        this.bound = bound;
    }

    Store store() {
        return store;
    }

    /** Returns a view whose calls fail at once while their shard is known to be unavailable. */
    public StoreMap<K, V> failingFast() {
        return new StoreMap<>(store.failingFast(true), services, format, expiry, bound);
    }

    public MapFormat<K, V> format() {
        return format;
    }

    @Override
    public V decodeValue(Bytes storeKey, Bytes value) {
        return format.value(storeKey, value);
    }

    @Override
    public void setPolicy(MapPolicy policy) {
        Objects.requireNonNull(policy, "policy");
        store.await(true, here -> services.policyUpdates().set(here, format.name, policy));
    }

    @Override
    public MapPolicy policy() {
        store.await(false, here -> services.policies().whenKnown(here, UnsafeBytes.wrap(format.prefix)));
        return rule().policy();
    }

    @Override
    public DistributedMap<K, V> exemptFromDefaultPolicy() {
        services.policies().exempt.add(format.name);
        return this;
    }

    @Override
    public FencedLock lockFor(K key) {
        return coordination().lock(format.lockName(key));
    }

    Coordination coordination() {
        return services.coordination();
    }

    MapRule rule() {
        return services.policies().ruleOf(format.name);
    }

    /** Returns the gate at which writes wait until the node knows the policies. */
    CallGate gate() {
        return services.policies().gate;
    }

    @Override
    public CompletableFuture<Boolean> recordRead(Bytes storeKey, Optional<Instant> expiresAt) {
        recordUse(storeKey);
        return expiresAt.isEmpty() ? IdleExpiry.SAFE : services.policies().keepAlive(format.name, storeKey, expiresAt);
    }

    void recordUse(Bytes storeKey) {
        services.policies().recordUse(format.name, storeKey);
    }

    /** Restarts the time to idle of an entry that exists, for a caller that does not know the entry's expiry. */
    void keepAlive(Bytes storeKey) {
        Futures.ignore(services.policies().keepAlive(format.name, storeKey, Optional.empty()), "extending an expiry");
    }

    /** Waits for a result of {@link #recordRead}, for at most half of the time until a deadline. */
    CompletableFuture<Boolean> awaitExtension(Store by, CompletableFuture<Boolean> extension, long deadlineNanos) {
        return extension.isDone()
                ? extension
                : services.policies()
                        .idleExpiry
                        .within((deadlineNanos - by.nanoTime()) / 2, extension)
                        .thenApplyAsync(readAgain -> readAgain, by::callback);
    }

    /** Reads an entry and restarts its time to idle. A read under a lease normally needs no future. */
    Optional<VersionedValue> read(Bytes at) {
        long deadlineNanos = store.deadlineNanos();
        Optional<VersionedValue> found = store.awaitValue(at);
        CompletableFuture<Boolean> extension = recordRead(at, found.flatMap(VersionedValue::expiresAt));
        boolean readAgain = extension.isDone()
                ? extension.join()
                : store.await(false, here -> awaitExtension(here, extension, deadlineNanos));
        return readAgain ? store.until(deadlineNanos).awaitValue(at) : found;
    }

    private Expiry expiryOr(MapRule rule, Expiry otherwise) {
        return expiry != null ? expiry : Objects.requireNonNullElse(rule.expiry(), otherwise);
    }

    @Override
    public void putIn(Transaction transaction, Bytes at, V value, Expiry otherwise, long deadlineNanos) {
        Expiry chosen = expiryOr(awaitRule(at, deadlineNanos), otherwise);
        Bookkeeping.putRaw(transaction, at, format.encode(value), chosen);
        if (expiry != null) {
            fixExpiryIn(transaction, at, expiry, deadlineNanos);
        }
    }

    @Override
    public void fixExpiryIn(Transaction transaction, Bytes at, Expiry explicit, long deadlineNanos) {
        if (awaitRule(at, deadlineNanos).needsDeadline(explicit)) {
            Bookkeeping.uncounted(transaction, () -> transaction.put(Deadlines.keyOf(at), Deadlines.FIXED, explicit));
        }
    }

    private MapRule awaitRule(Bytes at, long deadlineNanos) {
        if (!gate().isFree()) {
            CallbackBatcher.beforeBlocking();
            store.until(deadlineNanos).await(false, here -> services.policies().whenKnown(here, at));
        }
        return rule();
    }

    /**
     * Writes an entry. The expiry of the view or of the policy replaces the expiry in {@code options}. If the condition
     * does not hold, the result may lack the previous value.
     */
    CompletableFuture<WriteResult> write(Store by, Bytes at, Bytes value, PutOptions options) {
        ApiMapping.checkKey(at);
        ApiMapping.checkValue(value);
        return services.policies().whenKnown(by, at, value.length(), () -> {
            MapRule rule = rule();
            PutOptions chosen = options.expiry(expiryOr(rule, options.expiry()));
            if (!rule.needsDeadline(expiry)) {
                return StoreCalls.put(at, value, chosen, ApiMapping::toApi);
            }
            Batch.Builder put = Batch.builder().require(at, chosen.condition()).put(at, value, chosen);
            return Deadlines.fixing(put, at, chosen.expiry(), result -> result);
        });
    }

    CompletableFuture<Boolean> changeExpiry(Store by, Bytes at, Expiry explicit) {
        var plain = StoreCalls.expire(at, explicit, ExpiryCondition.ALWAYS);
        return services.policies().whenKnown(by, at, 0, () -> {
            if (!rule().needsDeadline(explicit)) {
                return plain;
            }
            Batch.Builder change =
                    Batch.builder().require(at, Condition.present()).expire(at, explicit);
            return Deadlines.fixing(change, at, explicit, WriteResult::applied);
        });
    }

    /** Returns the lower of the size limits of the view and the policy, or null if there is no limit. */
    private SizeBounds.@Nullable Bound limit() {
        SizeBounds.Bound ofPolicy = rule().bound();
        return ofPolicy == null || (bound != null && bound.max() < ofPolicy.max()) ? bound : ofPolicy;
    }

    @Override
    public CompletableFuture<Boolean> written(Store by, int entries, long deadlineNanos) {
        SizeBounds.Bound limit = limit();
        if (limit == null) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> room = services.bounds().written(limit, entries);
        if (room.isDone()) {
            return room;
        }
        if (by.failsFast() && by.outages().any()) {
            // The eviction may need the unavailable shard, and catches up later.
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        Runnable cancel = by.after((deadlineNanos - by.nanoTime()) / 2, () -> over.complete(false));
        Futures.ignore(
                room.thenRun(() -> {
                    cancel.run();
                    by.callback(() -> over.complete(true));
                }),
                "waking a writer");
        return over;
    }

    /**
     * Delays the outcome of {@code write} until eviction has made room in a size-limited map. When the write has ended,
     * this method calls {@link #written}, which adds the written entries to the map's estimated size and does the
     * waiting. The entries of a failed write are added too, because that write may have been applied anyway. The
     * returned future then completes with the result or exception of {@code write}.
     */
    <T> CompletableFuture<T> bounded(Store by, int entries, CompletableFuture<T> write) {
        if (gate().isFree() && limit() == null) {
            return write;
        }
        long deadlineNanos = by.deadlineNanos();
        return write.handle((result, failure) -> true)
                .thenCompose(ended -> written(by, entries, deadlineNanos))
                .thenCompose(room -> write);
    }

    private <T> T await(boolean changes, Function<AsyncMap<K, V>, CompletableFuture<T>> call) {
        return store.await(
                changes, here -> call.apply(new AsyncMap<>(this, here, services.computations(), here::callback, true)));
    }

    @Override
    public String name() {
        return format.name;
    }

    @Override
    public AsyncDistributedMap<K, V> async() {
        return asyncMap();
    }

    AsyncMap<K, V> asyncMap() {
        return new AsyncMap<>(this, store, services.computations(), services.functions(), false);
    }

    @Override
    public DistributedMap<K, V> withTimeout(Duration timeout) {
        return new StoreMap<>(store.withTimeout(timeout), services, format, expiry, bound);
    }

    @Override
    public DistributedMap<K, V> withExpiry(Expiry other) {
        return new StoreMap<>(store, services, format, Objects.requireNonNull(other, "expiry"), bound);
    }

    @Override
    public DistributedMap<K, V> withMaxSize(long entries) {
        return new StoreMap<>(store, services, format, expiry, new SizeBounds.Bound(format.name, entries));
    }

    @Override
    public Optional<V> get(K key) {
        Bytes at = storeKey(key);
        return read(at).map(stored -> format.value(at, stored.value()));
    }

    @Override
    public Optional<Versioned<V>> getVersioned(K key) {
        Bytes at = storeKey(key);
        return read(at).map(stored -> format.versioned(at, stored));
    }

    @Override
    public boolean containsKey(K key) {
        return await(false, map -> map.containsKey(key));
    }

    @Override
    public Map<K, V> getAll(Collection<? extends K> keys) {
        return await(false, map -> map.getAll(keys));
    }

    @Override
    public long put(K key, V value) {
        return await(true, map -> map.put(key, value));
    }

    @Override
    public void putAll(Map<? extends K, ? extends V> entries) {
        await(true, map -> map.putAll(entries));
    }

    @Override
    public boolean putIfAbsent(K key, V value) {
        return await(true, map -> map.putIfAbsent(key, value));
    }

    @Override
    public Optional<V> getAndPut(K key, V value) {
        return await(true, map -> map.getAndPut(key, value));
    }

    @Override
    public boolean compareAndSet(K key, long expectedVersion, V value) {
        return await(true, map -> map.compareAndSet(key, expectedVersion, value));
    }

    @Override
    public boolean remove(K key) {
        return await(true, map -> map.remove(key));
    }

    @Override
    public boolean compareAndRemove(K key, long expectedVersion) {
        return await(true, map -> map.compareAndRemove(key, expectedVersion));
    }

    @Override
    public Optional<V> getAndRemove(K key) {
        return await(true, map -> map.getAndRemove(key));
    }

    @Override
    public long removeAll(Collection<? extends K> keys) {
        return await(true, map -> map.removeAll(keys));
    }

    @Override
    public boolean expire(K key, Expiry expiry) {
        return await(true, map -> map.expire(key, expiry));
    }

    @Override
    public Optional<V> compute(K key, BiFunction<? super K, @Nullable V, @Nullable V> function) {
        return await(true, map -> map.compute(key, function));
    }

    @Override
    public V computeIfAbsent(K key, Function<? super K, ? extends V> function) {
        return await(true, map -> map.computeIfAbsent(key, function));
    }

    @Override
    public Optional<V> merge(K key, V value, BiFunction<? super V, ? super V, @Nullable V> function) {
        return await(true, map -> map.merge(key, value, function));
    }

    @Override
    public long size() {
        return await(false, map -> map.size());
    }

    @Override
    public void clear() {
        await(true, map -> map.clear());
    }

    @Override
    public Iterable<Map.Entry<K, V>> entries() {
        return () -> new EntryIterator<>(store, format.prefix, Detail.VALUES, format::entry);
    }

    @Override
    public Iterable<Map.Entry<K, V>> entries(K prefix) {
        byte[] encoded = ApiMapping.checkKey(storeKey(prefix));
        return () -> new EntryIterator<>(store, encoded, Detail.VALUES, format::entry);
    }

    @Override
    public KeyRange<K, V> range() {
        return new StoreRange<>(store, new MapRangeSource(), format.ordered());
    }

    @Override
    public <T> MapIndex<K, V, T> index(String name, Codec<T> terms, MapIndex.Extractor<? super V, ? extends T> term) {
        return services.indexes().declare(store, format.index(name, terms, term, false));
    }

    @Override
    public <T> MapIndex<K, V, T> multiIndex(
            String name, Codec<T> terms, MapIndex.Extractor<? super V, ? extends Collection<? extends T>> allTerms) {
        return services.indexes().declare(store, format.index(name, terms, allTerms, true));
    }

    @Override
    public Map<K, V> snapshot() {
        Map<K, V> entries = new LinkedHashMap<>();
        services.backups()
                .scan(
                        UnsafeBytes.wrap(format.prefix),
                        store.timeout(),
                        (key, value) -> entries.put(format.key(key), format.value(key, value)));
        return entries;
    }

    @Override
    public ConcurrentMap<K, V> asMap() {
        return new MapView<>(this);
    }

    @Override
    public Watch<K, V> watch() {
        return new KeyWatch<>(services.polls(), store, UnsafeBytes.wrap(format.prefix), false, format);
    }

    @Override
    public Watch<K, V> watch(K key) {
        return new KeyWatch<>(services.polls(), store, storeKey(key), true, format);
    }

    @Override
    public NearCache<K, V> cached(int maxEntries) {
        NearCacheOptions options = NearCacheOptions.defaults()
                .withMaxEntries(maxEntries)
                .withMaxBytes(Long.MAX_VALUE)
                .withMaxStaleness(ChronoUnit.FOREVER.getDuration());
        return new WatchedCache<>(this, options, invalidations(), true);
    }

    @Override
    public NearCache<K, V> nearCache(NearCacheOptions options) {
        return new WatchedCache<>(this, Objects.requireNonNull(options, "options"), invalidations(), false);
    }

    private KeyWatch<Bytes, Bytes> invalidations() {
        return new KeyWatch<>(services.polls(), store, UnsafeBytes.wrap(format.prefix), false, Decoder.INVALIDATIONS)
                .on(services.threads());
    }

    @Override
    public Bytes storeKey(K key) {
        return format.storeKey(key);
    }
}
