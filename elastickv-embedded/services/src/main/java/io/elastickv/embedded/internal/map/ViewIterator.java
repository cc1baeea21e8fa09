package io.elastickv.embedded.internal.map;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import java.util.AbstractMap;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over one of the collections of a {@link MapView}, and removes entries. Not thread-safe.
 *
 * <p>The values of a page grow old while the caller removes entries. The iterator therefore reads an entry again if the
 * caller has removed the preceding one, and reads the next thousand entries again after it has noticed a change.
 */
final class ViewIterator<K, V, T> implements Iterator<T> {
    private static final int READS_AFTER_CHANGE = 1_000;

    /** An entry as the caller has seen it. The key and the value are decoded only on demand. */
    static final class Seen<K, V> {
        private final StoreMap<K, V> map;
        private final Bytes at;
        private VersionedValue stored;

        private Seen(StoreMap<K, V> map, Bytes at, VersionedValue stored) {
            this.map = map;
            this.at = at;
            this.stored = stored;
        }

        K key() {
            return map.format().key(at);
        }

        V value() {
            return map.format().value(at, stored.value());
        }

        Map.Entry<K, V> entry() {
            return new AbstractMap.SimpleEntry<>(key(), value()) {
                @Override
                public V setValue(V value) {
                    stored = new VersionedValue(map.format().encode(value), map.put(getKey(), value), Optional.empty());
                    return super.setValue(value);
                }
            };
        }
    }

    private final StoreMap<K, V> map;
    private final Detail detail;
    private final Function<Seen<K, V>, T> element;
    private final Iterator<Seen<K, V>> pages;
    private @Nullable Seen<K, V> next;
    private @Nullable Seen<K, V> last;
    private int entriesToReadAgain;

    ViewIterator(StoreMap<K, V> map, Detail detail, Function<Seen<K, V>, T> element) {
        this.map = map;
        this.detail = detail;
        this.element = element;
        this.pages = new EntryIterator<>(
                map.store(), map.format().prefix, detail, (at, stored) -> new Seen<>(map, at, stored));
    }

    @Override
    public boolean hasNext() {
        while (next == null && pages.hasNext()) {
            // If the read fails, the caller can still continue with this entry.
            Seen<K, V> listed = pages.next();
            next = listed;
            if (entriesToReadAgain > 0 && !readAgain(listed)) {
                next = null;
            }
        }
        return next != null;
    }

    /** Updates an entry, and returns whether the entry still exists. */
    private boolean readAgain(Seen<K, V> entry) {
        Optional<VersionedValue> current = map.store().awaitValue(entry.at);
        boolean unchanged = current.isPresent() && current.get().version() == entry.stored.version();
        entriesToReadAgain = unchanged ? entriesToReadAgain - 1 : READS_AFTER_CHANGE;
        entry.stored = current.orElse(entry.stored);
        return current.isPresent();
    }

    @Override
    public T next() {
        Seen<K, V> entry = hasNext() ? next : null;
        if (entry == null) {
            throw new NoSuchElementException();
        }
        next = null;
        last = entry;
        return element.apply(entry);
    }

    /** Removes the last key whatever its value is now, like the iterators of the JDK's concurrent maps. */
    @Override
    public void remove() {
        if (!removeIfUnchanged() && detail == Detail.VALUES) {
            write(store -> store.delete(last().at));
        }
        last = null;
    }

    /** Removes up to {@code limit} matching elements, but never a value that the filter has not tested. */
    boolean removeMatching(Predicate<? super T> filter, long limit) {
        Objects.requireNonNull(filter, "filter");
        long removed = 0;
        while (removed < limit && hasNext()) {
            if (filter.test(next()) && removeIfUnchanged()) {
                removed++;
            }
        }
        return removed > 0;
    }

    private boolean removeIfUnchanged() {
        Seen<K, V> entry = last();
        if (detail == Detail.KEYS) {
            return write(store -> store.delete(entry.at));
        }
        if (removeIf(entry, Condition.versionIs(entry.stored.version()))) {
            entriesToReadAgain = Math.max(1, entriesToReadAgain);
            return true;
        }
        entriesToReadAgain = READS_AFTER_CHANGE;
        return removeIf(entry, Condition.valueIs(entry.stored.value()));
    }

    private boolean removeIf(Seen<K, V> entry, Condition condition) {
        return write(store -> store.delete(entry.at, condition)).applied();
    }

    private Seen<K, V> last() {
        if (last == null) {
            throw new IllegalStateException("Call next() before remove().");
        }
        return last;
    }

    private <R> R write(Function<AsyncKeyValueStore, CompletableFuture<R>> call) {
        return map.store().await(true, here -> call.apply(here.asyncBehind(map.gate())));
    }
}
