package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.shared.PageReads;
import io.elastickv.embedded.internal.watch.EntryPage;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the entries of a map that have a prefix, one page at a time. After a failure, the caller may continue
 * with the same iterator.
 */
final class EntryIterator<T> implements Iterator<T> {
    private final PageReads pages = PageReads.take();
    private final Store store;
    private final BiFunction<Bytes, VersionedValue, T> decode;
    private Iterator<Map.Entry<Bytes, VersionedValue>> page = Collections.emptyIterator();
    private EntryPage.@Nullable Source source;

    EntryIterator(
            Store store, byte[] prefix, SlotQuery.Entries.Detail detail, BiFunction<Bytes, VersionedValue, T> decode) {
        this.store = store;
        this.decode = decode;
        this.source = EntryPage.ofMap(prefix, detail);
    }

    @Override
    public boolean hasNext() {
        while (!page.hasNext() && source != null) {
            EntryPage.Source next = source;
            EntryPage read = pages.read(() -> store.await(false, next::read));
            page = read.entries().entrySet().iterator();
            source = read.next();
        }
        return page.hasNext();
    }

    @Override
    public T next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        Map.Entry<Bytes, VersionedValue> entry = page.next();
        return decode.apply(entry.getKey(), entry.getValue());
    }
}
