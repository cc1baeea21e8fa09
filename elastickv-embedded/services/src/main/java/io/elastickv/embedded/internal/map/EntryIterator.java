package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.watch.EntryPage;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the entries of a map that have a prefix, one page at a time. After a failure, the caller may continue
 * with the same iterator.
 */
final class EntryIterator<K, V> implements Iterator<Map.Entry<K, V>> {
    private final Store store;
    private final MapFormat<K, V> format;
    private Iterator<Map.Entry<Bytes, VersionedValue>> page = Collections.emptyIterator();
    private EntryPage.@Nullable Source source;

    EntryIterator(Store store, MapFormat<K, V> format, byte[] prefix) {
        this.store = store;
        this.format = format;
        this.source = EntryPage.ofMap(prefix, SlotQuery.Entries.Detail.VALUES);
    }

    @Override
    public boolean hasNext() {
        while (!page.hasNext() && source != null) {
            EntryPage read = store.await(false, source::read);
            page = read.entries().entrySet().iterator();
            source = read.next();
        }
        return page.hasNext();
    }

    @Override
    public Map.Entry<K, V> next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        Map.Entry<Bytes, VersionedValue> entry = page.next();
        return Map.entry(
                format.key(entry.getKey()),
                format.value(entry.getKey(), entry.getValue().value()));
    }
}
