package io.elastickv.embedded.internal.index;

import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyRange;
import io.elastickv.api.MapIndex;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.internal.IndexLookup;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.shared.PageReads;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements {@link MapIndex}. This class holds the conditions, and runs {@link AsyncIndex} in blocking form. */
final class StoreIndex<T, K, V> implements MapIndex<K, V, T>, IndexLookup<K> {

    /** An iterator starts with a small page, because many callers stop after a few entries. */
    private static final int FIRST_PAGE_ENTRIES = 64;

    final IndexDefinition<T, K, V> definition;
    final NodeIndexes.Declared declared;
    final Selection selection;
    private final Store store;

    StoreIndex(Store store, IndexDefinition<T, K, V> definition, NodeIndexes.Declared declared, Selection selection) {
        this.store = store;
        this.definition = definition;
        this.declared = declared;
        this.selection = selection;
    }

    CompletableFuture<Matches> search(
            Store by, Detail detail, byte @Nullable [] after, int wanted, boolean onlyIndexed) {
        IndexQuery query =
                new IndexQuery(selection, detail, after, Math.min(wanted, IndexQuery.MAX_ROWS), IndexQuery.PAGE_BYTES);
        return new IndexSearch(by, definition.id, declared, query, onlyIndexed).start();
    }

    /** Runs the function on the calling thread. Returns the first matching term, or null if there is none. */
    byte @Nullable [] firstMatch(Bytes storeKey, V value) {
        Terms terms = definition.termsOf(UnsafeBytes.array(storeKey), value);
        if (terms.failed()) {
            throw new CodecException(terms.message());
        }
        return selection.firstMatch(terms);
    }

    Map.Entry<K, V> entry(IndexReader.Found<V> found) {
        return Map.entry(definition.entries.key(found.storeKey()), found.value());
    }

    private StoreIndex<T, K, V> with(Selection other) {
        return new StoreIndex<>(store, definition, declared, other);
    }

    private byte[] encode(T term) {
        Bytes encoded = definition.codec.encode(Objects.requireNonNull(term, "term"));
        declared.worker().queried(term);
        return checked(Rows.terminate(UnsafeBytes.array(encoded)));
    }

    private byte[] checked(byte[] term) {
        if (term.length > Rows.MAX_BYTES) {
            throw tooLarge();
        }
        return term;
    }

    private InvalidRequestException tooLarge() {
        return ApiMapping.invalid(
                definition.id + ": A query can have at most 10,000 terms, of 1 MiB in total. Use several queries.");
    }

    /** Returns the position before or after all rows of a term. */
    private byte[] bound(T term, boolean afterRows) {
        if (!definition.codec.preservesOrder()) {
            throw ApiMapping.invalid(definition.id + ": The codec for " + definition.codec.typeName()
                    + " does not preserve order, so a query cannot have bounds. Use a codec from OrderedCodecs.");
        }
        return afterRows
                ? Objects.requireNonNull(KeyInterval.withPrefix(encode(term)).to())
                : encode(term);
    }

    @Override
    public MapIndex<K, V, T> equalTo(T term) {
        return with(selection.only(List.of(encode(term))));
    }

    @Override
    public MapIndex<K, V, T> in(Collection<? extends T> terms) {
        Set<byte[]> sorted = new TreeSet<>(KeyInterval.order(false));
        long bytes = 0;
        for (T term : terms) {
            byte[] encoded = encode(term);
            bytes += sorted.add(encoded) ? encoded.length : 0;
            if (sorted.size() > Selection.MAX_INTERVALS || bytes > Rows.MAX_BYTES) {
                throw tooLarge();
            }
        }
        return with(selection.only(sorted));
    }

    @Override
    public MapIndex<K, V, T> from(T term) {
        return with(selection.within(KeyInterval.ALL.atLeast(bound(term, false))));
    }

    @Override
    public MapIndex<K, V, T> after(T term) {
        return with(selection.within(KeyInterval.ALL.atLeast(bound(term, true))));
    }

    @Override
    public MapIndex<K, V, T> to(T term) {
        return with(selection.within(KeyInterval.ALL.before(bound(term, true))));
    }

    @Override
    public MapIndex<K, V, T> before(T term) {
        return with(selection.within(KeyInterval.ALL.before(bound(term, false))));
    }

    @Override
    public MapIndex<K, V, T> startingWith(T prefix) {
        return withPrefix(definition.codec.encodeStart(Objects.requireNonNull(prefix, "prefix")));
    }

    @Override
    public MapIndex<K, V, T> withComponents(Object... leading) {
        return withPrefix(definition.codec.encodePrefix(leading));
    }

    private MapIndex<K, V, T> withPrefix(Bytes prefix) {
        return with(selection.within(KeyInterval.withPrefix(checked(Rows.escape(UnsafeBytes.array(prefix))))));
    }

    @Override
    public StoreIndex<T, K, V> reversed() {
        return with(selection.reversed());
    }

    @Override
    public Async<K, V> async() {
        return new AsyncIndex<>(this, store, false);
    }

    private <R> R await(boolean changes, Function<AsyncIndex<K, V>, CompletableFuture<R>> call) {
        return store.await(changes, here -> call.apply(new AsyncIndex<>(this, here, true)));
    }

    @Override
    public List<Map.Entry<K, V>> list(int limit) {
        return await(false, query -> query.list(limit));
    }

    @Override
    public List<K> keys(int limit) {
        return await(false, query -> query.keys(limit));
    }

    @Override
    public KeyRange.Page<K, V> page(@Nullable String cursor, int limit) {
        return await(false, query -> query.page(cursor, limit));
    }

    @Override
    public Optional<Map.Entry<K, V>> first() {
        return await(false, AsyncIndex::first);
    }

    @Override
    public Optional<Map.Entry<K, V>> last() {
        return await(false, AsyncIndex::last);
    }

    @Override
    public long count() {
        return await(false, AsyncIndex::count);
    }

    @Override
    public long delete() {
        return await(true, AsyncIndex::delete);
    }

    @Override
    public void drop() {
        declared.owner().drop(definition.id, declared);
    }

    @Override
    public void markOptional() {
        declared.worker().optional = true;
    }

    @Override
    public Optional<List<K>> keysIfIndexed() {
        try {
            return Optional.of(await(false, query -> query.keys(Integer.MAX_VALUE, true)));
        } catch (IndexSearch.NotIndexed e) {
            return Optional.empty();
        }
    }

    @Override
    public Iterator<Map.Entry<K, V>> iterator() {
        return new Entries();
    }

    private final class Entries implements Iterator<Map.Entry<K, V>> {
        private final PageReads pages = PageReads.take();
        private final IndexReader<K, V> reader = new IndexReader<>(StoreIndex.this, null, false);
        private Iterator<IndexReader.Found<V>> page = Collections.emptyIterator();
        private int wanted = FIRST_PAGE_ENTRIES;

        @Override
        public boolean hasNext() {
            while (!page.hasNext() && !reader.hasEnded()) {
                page = pages.read(() -> store.await(false, here -> reader.next(here, wanted)))
                        .iterator();
                wanted = IndexQuery.MAX_ROWS;
            }
            return page.hasNext();
        }

        @Override
        public Map.Entry<K, V> next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return entry(page.next());
        }
    }
}
