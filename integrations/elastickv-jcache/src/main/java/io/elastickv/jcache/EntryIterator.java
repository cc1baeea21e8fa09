package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import java.util.Iterator;
import java.util.Map;
import java.util.stream.StreamSupport;
import javax.cache.Cache;
import org.jspecify.annotations.Nullable;

/** Iterates over the entries of a cache, one page at a time. */
final class EntryIterator<K, V> implements Iterator<Cache.Entry<K, V>> {
    private final Cache<K, V> cache;
    private final EntryStore<K, V> store;
    private final Operations<K, V> operations;
    private final Iterator<Map.Entry<Bytes, Bytes>> stored;
    private @Nullable K last;

    EntryIterator(Cache<K, V> cache, EntryStore<K, V> store, Operations<K, V> operations) {
        this.cache = cache;
        this.store = store;
        this.operations = operations;
        this.stored = Calls.get(() -> StreamSupport.stream(store.map.entries().spliterator(), false)
                .filter(entry -> !store.failures.stale.contains(store.map.storeKey(entry.getKey()), entry.getValue()))
                .iterator());
    }

    @Override
    public boolean hasNext() {
        return Calls.get(stored::hasNext);
    }

    @Override
    public Cache.Entry<K, V> next() {
        Map.Entry<Bytes, Bytes> entry = Calls.get(stored::next);
        operations.visited(entry.getKey());
        last = store.key(entry.getKey());
        return new CacheEntry<>(last, store.value(entry.getValue()));
    }

    @Override
    public void remove() {
        if (last == null) {
            throw new IllegalStateException("Call next() before remove().");
        }
        cache.remove(last);
        last = null;
    }
}
