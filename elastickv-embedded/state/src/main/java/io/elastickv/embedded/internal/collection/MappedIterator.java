package io.elastickv.embedded.internal.collection;

import java.util.Iterator;
import java.util.function.Function;

/** An iterator that converts each entry of a table or tree to an element of a collection. */
record MappedIterator<T>(Iterator<Entry> entries, Function<Entry, T> toElement) implements Iterator<T> {
    @Override
    public boolean hasNext() {
        return entries.hasNext();
    }

    @Override
    public T next() {
        return toElement.apply(entries.next());
    }
}
