package io.elastickv.redis.internal.stream;

import io.elastickv.embedded.internal.collection.CountedTree;
import io.elastickv.embedded.internal.collection.Entry;
import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;

/**
 * A view of consecutive entries of a tree, which are decoded when they are read. A span refers to positions, so it must
 * not be used after the tree has changed.
 */
record Span<T>(CountedTree tree, long from, long to, boolean reverse, Function<Entry, T> decoder)
        implements Iterable<T> {

    /** Creates a view of the positions from {@code from}, inclusive, to {@code to}, exclusive. */
    Span(CountedTree tree, long from, long to, Function<Entry, T> decoder) {
        this(tree, from, Math.max(from, to), false, decoder);
    }

    long size() {
        return to - from;
    }

    boolean isEmpty() {
        return from == to;
    }

    T first() {
        return iterator().next();
    }

    Span<T> reversed() {
        return new Span<>(tree, from, to, !reverse, decoder);
    }

    /** Returns a view of at most the first {@code count} entries. A count of 0 means no limit, as in Redis. */
    Span<T> limit(long count) {
        if (count == 0 || count >= size()) {
            return this;
        }
        return reverse
                ? new Span<>(tree, to - count, to, true, decoder)
                : new Span<>(tree, from, from + count, false, decoder);
    }

    /** Removes the entries from the tree. */
    void remove() {
        if (!isEmpty()) {
            tree.removeRange(from, to);
        }
    }

    @Override
    public Iterator<T> iterator() {
        if (isEmpty()) {
            return Collections.emptyIterator();
        }
        Iterator<Entry> entries = tree.from(reverse ? to - 1 : from, reverse);
        return new Iterator<>() {
            private long remaining = size();

            @Override
            public boolean hasNext() {
                return remaining > 0;
            }

            @Override
            public T next() {
                if (remaining == 0) {
                    throw new NoSuchElementException();
                }
                remaining--;
                return decoder.apply(entries.next());
            }
        };
    }
}
