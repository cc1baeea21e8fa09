package io.elastickv.embedded.internal.client;

import io.elastickv.api.AsyncKeyRange;
import io.elastickv.api.KeyRange;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements the operations of a key range with futures. The blocking {@link StoreRange} runs the same code on the
 * caller's thread.
 */
final class AsyncRange<K, V> implements AsyncKeyRange<K, V> {

    private final StoreRange<K, V> range;
    private final Store store;

    AsyncRange(StoreRange<K, V> range, Store store) {
        this.range = range;
        this.store = store;
    }

    @Override
    public KeyRange<K, V> blocking() {
        return range;
    }

    @Override
    public CompletableFuture<List<Map.Entry<K, V>>> list(int limit) {
        if (limit <= 0) {
            return limit == 0
                    ? CompletableFuture.completedFuture(List.of())
                    : CompletableFuture.failedFuture(ApiMapping.invalid("limit = " + limit + ": must not be negative"));
        }
        return collect(range.source.open(range.keys, range.reverse), limit, new ArrayList<>());
    }

    private CompletableFuture<List<Map.Entry<K, V>>> collect(
            RangeSource.Reader reader, int limit, List<Map.Entry<K, V>> found) {
        return reader.next(store, limit - found.size()).thenCompose(chunk -> {
            chunk.entries().forEach(entry -> found.add(range.decode(entry)));
            return chunk.resumeKey() == null || found.size() == limit
                    ? CompletableFuture.completedFuture(Collections.unmodifiableList(found))
                    : collect(reader, limit, found);
        });
    }

    @Override
    public CompletableFuture<KeyRange.Page<K, V>> page(@Nullable String cursor, int limit) {
        return Futures.guarded(() -> {
            if (limit < 1) {
                throw ApiMapping.invalid("limit = " + limit + ": must be positive");
            }
            KeyInterval rest = cursor == null ? range.keys : range.keysAfter(cursor);
            return nextPage(range.source.open(rest, range.reverse), Math.min(limit, RangeQuery.Page.MAX_ENTRIES));
        });
    }

    /**
     * Reads the next page. A chunk that contains only expired keys is skipped, so that only the last page can be empty.
     */
    private CompletableFuture<KeyRange.Page<K, V>> nextPage(RangeSource.Reader reader, int limit) {
        return reader.next(store, limit).thenCompose(chunk -> {
            byte[] resumeKey = chunk.resumeKey();
            if (resumeKey != null && chunk.entries().isEmpty()) {
                return nextPage(reader, limit);
            }
            return CompletableFuture.completedFuture(new KeyRange.Page<>(
                    chunk.entries().stream().map(range::decode).toList(),
                    resumeKey == null ? null : RangeCursor.encode(range.format.prefix(), range.reverse, resumeKey)));
        });
    }

    @Override
    public CompletableFuture<Optional<Map.Entry<K, V>>> first() {
        return list(1).thenApply(found -> found.stream().findFirst());
    }

    @Override
    public CompletableFuture<Optional<Map.Entry<K, V>>> last() {
        return new AsyncRange<>(range.reversed(), store).first();
    }

    @Override
    public CompletableFuture<Long> count() {
        return range.source.count(store, range.keys);
    }

    @Override
    public CompletableFuture<Long> delete() {
        return range.source.delete(store, range.keys);
    }
}
