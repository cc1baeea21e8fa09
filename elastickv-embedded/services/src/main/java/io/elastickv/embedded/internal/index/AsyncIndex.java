package io.elastickv.embedded.internal.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.KeyRange;
import io.elastickv.api.MapIndex;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.RangeCursor;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.watch.Decoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements the operations of a query with futures. {@link StoreIndex} runs the same code on the caller's thread. */
final class AsyncIndex<K, V> implements MapIndex.Async<K, V> {

    private final StoreIndex<?, K, V> index;
    private final Decoder<K, V> decoder;
    private final Store store;
    private final boolean blocking;

    AsyncIndex(StoreIndex<?, K, V> index, Store store, boolean blocking) {
        this.index = index;
        this.decoder = index.definition.entries;
        this.store = store;
        this.blocking = blocking;
    }

    /** Bounds the asynchronous operations. The callers' threads bound the blocking ones. */
    private <R> CompletableFuture<R> admitted(Supplier<CompletableFuture<R>> operation) {
        if (blocking) {
            return Futures.guarded(operation);
        }
        Semaphore permits = index.declared.asyncQueries();
        if (!permits.tryAcquire()) {
            return CompletableFuture.failedFuture(new OverloadedException(
                    "Too many index queries are in flight on this node. Wait for some of them to complete.",
                    Duration.ofMillis(50)));
        }
        // The copy keeps a cancellation from skipping the release.
        return Futures.guarded(operation)
                .whenComplete((result, failure) -> permits.release())
                .copy();
    }

    /** Repeats a step while a condition holds, without growing the stack. */
    private CompletableFuture<Boolean> repeat(BooleanSupplier condition, Supplier<CompletableFuture<?>> step) {
        return condition.getAsBoolean()
                ? step.get().thenComposeAsync(done -> repeat(condition, step), store::callback)
                : completedFuture(true);
    }

    @Override
    public CompletableFuture<List<Map.Entry<K, V>>> list(int limit) {
        return admitted(() -> {
            checkLimit(limit, 0);
            IndexReader<K, V> reader = new IndexReader<>(index, null, false);
            Map<Bytes, Map.Entry<K, V>> entries = new LinkedHashMap<>();
            return repeat(
                            () -> entries.size() < limit && !reader.hasEnded(),
                            () -> reader.next(store, limit - entries.size())
                                    .thenAccept(chunk -> chunk.forEach(
                                            found -> entries.putIfAbsent(found.storeKey(), index.entry(found)))))
                    .thenApply(done -> List.copyOf(entries.values()));
        });
    }

    @Override
    public CompletableFuture<List<K>> keys(int limit) {
        return admitted(() -> keys(limit, false));
    }

    CompletableFuture<List<K>> keys(int limit, boolean onlyIndexed) {
        checkLimit(limit, 0);
        IndexReader<K, V> reader = new IndexReader<>(index, null, onlyIndexed);
        Set<Bytes> keys = new LinkedHashSet<>();
        return repeat(
                        () -> keys.size() < limit && !reader.hasEnded(),
                        () -> reader.nextKeys(store, limit - keys.size()).thenAccept(keys::addAll))
                .thenApply(done -> keys.stream().map(decoder::key).toList());
    }

    @Override
    public CompletableFuture<KeyRange.Page<K, V>> page(@Nullable String cursor, int limit) {
        return admitted(() -> {
            checkLimit(limit, 1);
            boolean reverse = index.selection.reverse();
            byte[] scope = Rows.concat(
                    index.definition.prefix,
                    Rows.terminate(index.definition.id.name().getBytes(UTF_8)));
            byte[] after = cursor == null
                    ? null
                    : Rows.rest(
                            RangeCursor.decode(scope, reverse, cursor, scope.length + Rows.MAX_BYTES), scope.length);
            IndexReader<K, V> reader = new IndexReader<>(index, after, false);
            List<IndexReader.Found<V>> found = new ArrayList<>();
            return repeat(
                            () -> found.isEmpty() && !reader.hasEnded(),
                            () -> reader.next(store, limit).thenAccept(found::addAll))
                    .thenApply(done -> {
                        byte[] position = reader.position();
                        return new KeyRange.Page<>(
                                found.stream().map(index::entry).toList(),
                                position == null
                                        ? null
                                        : RangeCursor.encode(scope, reverse, Rows.concat(scope, position)));
                    });
        });
    }

    @Override
    public CompletableFuture<Optional<Map.Entry<K, V>>> first() {
        return list(1).thenApply(found -> found.stream().findFirst());
    }

    @Override
    public CompletableFuture<Optional<Map.Entry<K, V>>> last() {
        return new AsyncIndex<>(index.reversed(), store, blocking).first();
    }

    @Override
    public CompletableFuture<Long> count() {
        return admitted(() -> index.search(store, Detail.COUNT, null, 1, false).thenApply(Matches::count));
    }

    @Override
    public CompletableFuture<Long> delete() {
        IndexReader<K, V> reader = new IndexReader<>(index, null, false);
        AtomicBoolean begun = new AtomicBoolean();
        AtomicLong deleted = new AtomicLong();
        Supplier<CompletableFuture<?>> deletePage = () -> reader.next(store, IndexQuery.MAX_ROWS)
                .thenCompose(page -> {
                    begun.compareAndSet(false, !page.isEmpty());
                    return Futures.all(page.stream().map(this::deleteIfMatching));
                })
                .thenAccept(outcomes -> deleted.addAndGet(Collections.frequency(outcomes, true)));
        return admitted(() -> repeat(() -> !reader.hasEnded(), deletePage))
                .thenApply(done -> deleted.get())
                .exceptionallyCompose(failure -> {
                    Throwable cause = Futures.cause(failure);
                    return CompletableFuture.failedFuture(
                            begun.get()
                                    ? new OutcomeUnknownException(
                                            "Only some matching entries may have been deleted. Repeat the operation to"
                                                    + " delete the rest. Cause: " + cause.getMessage(),
                                            cause)
                                    : cause);
                });
    }

    /** Deletes an entry. An entry that has changed meanwhile is tested again, so that a busy entry cannot escape. */
    private CompletableFuture<Boolean> deleteIfMatching(IndexReader.Found<V> found) {
        Bytes key = found.storeKey();
        AsyncKeyValueStore raw = store.patient().async();
        Function<Transaction, Boolean> again = transaction -> {
            boolean matches = transaction
                    .get(key)
                    .filter(value -> index.firstMatch(key, decoder.value(key, value)) != null)
                    .isPresent();
            if (matches) {
                transaction.delete(key);
            }
            return matches;
        };
        return raw.delete(key, Condition.versionIs(found.version()))
                .thenCompose(result -> result.applied() ? completedFuture(true) : raw.transact(List.of(key), again));
    }

    private static void checkLimit(int limit, int least) {
        if (limit < least) {
            throw ApiMapping.invalid("limit = " + limit + ": must be at least " + least);
        }
    }
}
