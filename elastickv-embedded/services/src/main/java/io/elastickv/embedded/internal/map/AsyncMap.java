package io.elastickv.embedded.internal.map;

import io.elastickv.api.AsyncDistributedMap;
import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.EphemeralEntry;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.api.Versioned;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.client.call.ClearLog;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import io.elastickv.embedded.internal.transaction.CallExecutor;
import io.elastickv.embedded.internal.watch.MapPages;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Implements the operations of a map with futures. The blocking {@link StoreMap} runs the same code on the caller's
 * thread.
 */
final class AsyncMap<K, V> implements AsyncDistributedMap<K, V> {
    private static final int PUTS_AT_A_TIME = 256;
    private static final int BYTES_AT_A_TIME = 1 << 20;

    private final StoreMap<K, V> map;
    private final MapFormat<K, V> format;
    private final Store store;
    private final AsyncKeyValueStore raw;
    private final CallExecutor queues;
    private final Executor functions;
    private final boolean blocking;

    /**
     * @param functions runs the application's function for an update such as {@code compute}, if the update had to
     *     queue behind other updates of the same key
     * @param blocking whether this instance implements a call of the blocking view
     */
    AsyncMap(StoreMap<K, V> map, Store store, CallExecutor queues, Executor functions, boolean blocking) {
        this.queues = queues;
        this.functions = functions;
        this.blocking = blocking;
        this.map = map;
        this.format = map.format();
        this.store = store;
        this.raw = store.asyncBehind(map.gate());
    }

    @Override
    public DistributedMap<K, V> blocking() {
        return map;
    }

    @Override
    public CompletableFuture<Optional<V>> get(K key) {
        return getVersioned(key).thenApply(found -> found.map(Versioned::value));
    }

    @Override
    public CompletableFuture<Optional<Versioned<V>>> getVersioned(K key) {
        return onKey(key, at -> read(at).thenApply(found -> found.map(stored -> format.versioned(at, stored))));
    }

    CompletableFuture<Optional<VersionedValue>> read(Bytes at) {
        return read(List.of(at), from -> from.get(at), (found, key) -> found.flatMap(VersionedValue::expiresAt));
    }

    /** Runs a read by key, and restarts the time to idle as {@link IdleExpiry} describes. */
    private <T> CompletableFuture<T> read(
            List<Bytes> keys,
            Function<AsyncKeyValueStore, CompletableFuture<T>> query,
            BiFunction<T, Bytes, Optional<Instant>> expiry) {
        long deadlineNanos = store.deadlineNanos();
        return query.apply(raw).thenCompose(found -> {
            List<CompletableFuture<Boolean>> late = new ArrayList<>(0);
            for (Bytes at : keys) {
                CompletableFuture<Boolean> extension = map.recordRead(at, expiry.apply(found, at));
                if (extension.getNow(true)) {
                    late.add(extension);
                }
            }
            if (late.isEmpty()) {
                return CompletableFuture.completedFuture(found);
            }
            return map.awaitExtension(store, Futures.all(late.stream()).thenApply(all -> true), deadlineNanos)
                    .thenCompose(inTime -> late.stream().anyMatch(expired -> expired.getNow(false))
                            ? query.apply(store.until(deadlineNanos).async())
                            : CompletableFuture.completedFuture(found));
        });
    }

    @Override
    public CompletableFuture<Boolean> containsKey(K key) {
        return onKey(
                key,
                at -> read(List.of(at), from -> from.metadata(at), (found, same) -> found.flatMap(KeyInfo::expiresAt))
                        .thenApply(Optional::isPresent));
    }

    @Override
    public CompletableFuture<Map<K, V>> getAll(Collection<? extends K> keys) {
        return Futures.guarded(() -> readAll(storeKeys(keys)));
    }

    private CompletableFuture<Map<K, V>> readAll(List<Bytes> keys) {
        return read(
                        keys,
                        from -> from.getAll(keys),
                        (found, at) ->
                                Optional.ofNullable(found.values().get(at)).flatMap(VersionedValue::expiresAt))
                .thenApply(found -> {
                    Map<K, V> values = new LinkedHashMap<>();
                    found.values()
                            .forEach((at, stored) -> values.put(format.key(at), format.value(at, stored.value())));
                    return values;
                });
    }

    @Override
    public CompletableFuture<Long> put(K key, V value) {
        return onKey(key, at -> write(at, value, PutOptions.defaults())).thenApply(WriteResult::version);
    }

    @Override
    public CompletableFuture<Void> putAll(Map<? extends K, ? extends V> entries) {
        return Futures.guarded(() -> {
            List<Map.Entry<Bytes, Bytes>> encoded = new ArrayList<>();
            entries.forEach((key, value) -> encoded.add(Map.entry(format.storeKey(key), format.encode(value))));
            encoded.forEach(entry -> {
                ApiMapping.checkKey(entry.getKey());
                ApiMapping.checkValue(entry.getValue());
            });
            return putFrom(store.continuing(store.nanoTime()), encoded, 0)
                    .exceptionally(AsyncMap::partly)
                    .thenRun(() -> {});
        });
    }

    @Override
    public CompletableFuture<Boolean> putIfAbsent(K key, V value) {
        return compareAndSet(key, 0, value);
    }

    @Override
    public CompletableFuture<Optional<V>> getAndPut(K key, V value) {
        return onKey(
                key,
                at -> write(at, value, PutOptions.defaults().returnPrevious())
                        .thenApply(result -> decode(at, result.previous())));
    }

    @Override
    public CompletableFuture<Boolean> compareAndSet(K key, long expectedVersion, V value) {
        return onKey(
                key,
                at -> write(at, value, ifVersion(expectedVersion)).thenApply(result -> {
                    if (!result.applied() && expectedVersion == 0) {
                        map.keepAlive(at); // The caller has learned that the entry exists.
                    }
                    return result.applied();
                }));
    }

    @Override
    public CompletableFuture<Optional<V>> getAndPutIfAbsent(K key, V value) {
        return onKey(key, at -> add(at, value, store.deadlineNanos()));
    }

    private CompletableFuture<Optional<V>> add(Bytes at, V value, long deadlineNanos) {
        return write(at, value, ifVersion(0).returnPrevious()).thenCompose(result -> {
            if (result.applied()) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            if (result.previous().isPresent()) {
                map.keepAlive(at);
                return CompletableFuture.completedFuture(decode(at, result.previous()));
            }
            return until(deadlineNanos)
                    .read(at)
                    .thenCompose(found -> found.isPresent()
                            ? CompletableFuture.completedFuture(decode(at, found))
                            : until(deadlineNanos).add(at, value, deadlineNanos));
        });
    }

    @Override
    public CompletableFuture<Optional<V>> replace(K key, V value) {
        PutOptions ifPresent = when(Condition.present()).returnPrevious();
        return onKey(key, at -> write(at, value, ifPresent).thenApply(result -> decode(at, result.previous())));
    }

    @Override
    public CompletableFuture<Boolean> replace(K key, V expected, V value) {
        return onKey(key, at -> change(at, expected, Objects.requireNonNull(value, "value"), store.deadlineNanos()));
    }

    @Override
    public CompletableFuture<Boolean> remove(K key, V expected) {
        return onKey(key, at -> change(at, expected, null, store.deadlineNanos()));
    }

    /**
     * Replaces an expected value, or removes it if {@code next} is null. The condition is on the bytes instead of the
     * version, so that writers of the same value cannot starve this call.
     */
    private CompletableFuture<Boolean> change(Bytes at, V expected, @Nullable V next, long deadlineNanos) {
        Bytes encoded = format.encode(expected);
        return read(at).thenCompose(found -> {
            Bytes stored = found.map(VersionedValue::value).orElse(null);
            if (stored == null || !(stored.equals(encoded) || Objects.deepEquals(format.value(at, stored), expected))) {
                return CompletableFuture.completedFuture(false);
            }
            AsyncMap<K, V> inTime = until(deadlineNanos);
            Condition same = Condition.valueIs(stored);
            return (next == null ? inTime.raw.delete(at, same) : inTime.write(at, next, when(same)))
                    .thenCompose(result -> result.applied()
                            ? CompletableFuture.completedFuture(true)
                            : until(deadlineNanos).change(at, expected, next, deadlineNanos));
        });
    }

    private AsyncMap<K, V> until(long deadlineNanos) {
        return new AsyncMap<>(map, store.until(deadlineNanos), queues, functions, blocking);
    }

    @Override
    public CompletableFuture<EphemeralEntry> putEphemeral(K key, V value, Duration lease) {
        return onKey(key, at -> map.coordination().withLease(lease).putEphemeralAsync(at, format.encode(value)));
    }

    @Override
    public CompletableFuture<Boolean> remove(K key) {
        return onKey(key, raw::delete);
    }

    @Override
    public CompletableFuture<Boolean> compareAndRemove(K key, long expectedVersion) {
        return onKey(key, at -> raw.delete(at, Condition.versionIs(expectedVersion)))
                .thenApply(WriteResult::applied);
    }

    @Override
    public CompletableFuture<Optional<V>> getAndRemove(K key) {
        return onKey(key, at -> raw.getAndDelete(at).thenApply(before -> decode(at, before)));
    }

    @Override
    public CompletableFuture<Long> removeAll(Collection<? extends K> keys) {
        return Futures.guarded(() -> raw.deleteAll(storeKeys(keys)));
    }

    @Override
    public CompletableFuture<Boolean> expire(K key, Expiry expiry) {
        return onKey(key, at -> map.changeExpiry(store, at, expiry));
    }

    @Override
    public CompletableFuture<Optional<V>> compute(K key, BiFunction<? super K, @Nullable V, @Nullable V> function) {
        return onKey(key, at -> update(at, old -> Optional.ofNullable(function.apply(key, old.orElse(null)))));
    }

    @Override
    public CompletableFuture<V> computeIfAbsent(K key, Function<? super K, ? extends V> function) {
        Store later = store.continuing(store.nanoTime());
        return get(key).thenCompose(found -> {
            if (found.isPresent()) {
                return CompletableFuture.completedFuture(found.get());
            }
            Bytes at = format.storeKey(key);
            V made = function.apply(key);
            long deadlineNanos = store.deadlineNanos();
            return map.bounded(
                            store,
                            1,
                            map.write(
                                    later, at, format.encode(made), ifVersion(0).returnPrevious()))
                    .thenCompose(result -> result.applied() || result.previous().isPresent()
                            ? CompletableFuture.completedFuture(
                                    decode(at, result.previous()).orElse(made))
                            : new AsyncMap<>(map, later.until(deadlineNanos), queues, functions, blocking)
                                    .computeIfAbsent(key, absent -> made));
        });
    }

    @Override
    public CompletableFuture<Optional<V>> merge(
            K key, V value, BiFunction<? super V, ? super V, @Nullable V> function) {
        return onKey(
                key,
                at -> update(
                        at,
                        old -> old.isEmpty()
                                ? Optional.of(value)
                                : Optional.ofNullable(function.apply(old.get(), value))));
    }

    @Override
    public CompletableFuture<Long> size() {
        return new MapPages(store, format.prefix).count();
    }

    @Override
    public CompletableFuture<Void> clear() {
        ClearLog log = new ClearLog();
        // Clearing a cache is routine, and is never undone.
        AtomicBoolean unreported = new AtomicBoolean(CacheRoom.PREFIXES.stream().noneMatch(format.name::startsWith));
        return new MapPages(store, format.prefix)
                .sum(Detail.KEYS, page -> {
                    if (!page.entries().isEmpty() && unreported.getAndSet(false)) {
                        log.report("the map \"" + format.name + "\"");
                    }
                    return raw.deleteAll(page.entries().keySet());
                })
                .exceptionally(AsyncMap::partly)
                .thenRun(() -> {});
    }

    private <T> CompletableFuture<T> onKey(K key, Function<Bytes, CompletableFuture<T>> call) {
        return Futures.guarded(() -> call.apply(format.storeKey(key)));
    }

    private List<Bytes> storeKeys(Collection<? extends K> keys) {
        return keys.stream().map(format::storeKey).toList();
    }

    private Optional<V> decode(Bytes at, Optional<VersionedValue> found) {
        return found.map(stored -> format.value(at, stored.value()));
    }

    private static PutOptions ifVersion(long version) {
        return when(Condition.versionIs(version));
    }

    private static PutOptions when(Condition condition) {
        return PutOptions.defaults().when(condition).expiry(Expiry.keep());
    }

    private CompletableFuture<WriteResult> write(Bytes at, V value, PutOptions options) {
        return map.bounded(store, 1, map.write(store, at, format.encode(value), options));
    }

    private CompletableFuture<Long> putFrom(Store steps, List<Map.Entry<Bytes, Bytes>> entries, int from) {
        List<CompletableFuture<WriteResult>> puts = new ArrayList<>();
        for (long bytes = 0;
                from + puts.size() < entries.size() && puts.size() < PUTS_AT_A_TIME && bytes < BYTES_AT_A_TIME; ) {
            Map.Entry<Bytes, Bytes> entry = entries.get(from + puts.size());
            puts.add(map.write(steps, entry.getKey(), entry.getValue(), PutOptions.defaults()));
            bytes += entry.getValue().length();
        }
        return puts.isEmpty()
                ? CompletableFuture.completedFuture((long) from)
                : map.bounded(store, puts.size(), Futures.all(puts.stream()))
                        .thenCompose(done -> putFrom(steps, entries, from + done.size()));
    }

    private static Long partly(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        throw new OutcomeUnknownException(
                "The operation failed and may have been applied to some entries: " + cause.getMessage(), cause);
    }

    /**
     * Applies a function to a key's value. Updates that contend for a key on this node wait in a queue and run one
     * after another. If the key's queue is in use, this update joins it.
     *
     * <p>If no other update is queued for the key, the update first runs outside the queue, so that a slow function
     * does not delay other callers. The new value is written only if the key has not changed since it was read. If the
     * key has changed, the update joins the queue and runs again.
     */
    private CompletableFuture<Optional<V>> update(Bytes at, UnaryOperator<Optional<V>> function) {
        map.recordUse(at); // The write restarts the time to idle, so the read need not extend it.
        long deadlineNanos = store.deadlineNanos();
        CompletableFuture<Optional<V>> result = new CompletableFuture<>();
        Supplier<CompletableFuture<Optional<V>>> inTurn = () -> {
            CompletableFuture<Optional<V>> queued = queues.call(
                    store.until(deadlineNanos),
                    List.of(at),
                    transaction -> apply(transaction, at, function, deadlineNanos),
                    functions,
                    blocking);
            Futures.consume(result, done -> {}, cancelled -> queued.cancel(false));
            return queued.whenCompleteAsync((done, failure) -> {}, store::callback);
        };
        Futures.consume(
                map.bounded(
                        store,
                        1,
                        queues.isBusy(List.of(at)) ? inTurn.get() : attempt(at, function, deadlineNanos, inTurn)),
                result::complete,
                result::completeExceptionally);
        return result;
    }

    private Optional<V> apply(
            Transaction transaction, Bytes at, UnaryOperator<Optional<V>> function, long deadlineNanos) {
        Optional<V> next = function.apply(transaction.get(at).map(value -> format.value(at, value)));
        next.ifPresentOrElse(
                value -> map.putIn(transaction, at, value, Expiry.keep(), deadlineNanos), () -> transaction.delete(at));
        return next;
    }

    private CompletableFuture<Optional<V>> attempt(
            Bytes at,
            UnaryOperator<Optional<V>> function,
            long deadlineNanos,
            Supplier<CompletableFuture<Optional<V>>> afterConflict) {
        return raw.get(at).thenCompose(found -> {
            Optional<V> next = function.apply(decode(at, found));
            if (next.isEmpty() && found.isEmpty()) {
                return CompletableFuture.completedFuture(next);
            }
            PutOptions unchanged = ifVersion(found.map(VersionedValue::version).orElse(0L));
            Store inTime = store.until(deadlineNanos);
            CompletableFuture<WriteResult> written = next.isPresent()
                    ? map.write(inTime, at, format.encode(next.get()), unchanged)
                    : inTime.async().delete(at, unchanged.condition());
            return written.thenCompose(
                    result -> result.applied() ? CompletableFuture.completedFuture(next) : afterConflict.get());
        });
    }
}
