package io.elastickv.api;

import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/** Iterates over all keys of a store by scanning page by page. Not thread-safe. */
final class KeyIterator implements Iterator<Bytes> {

    private static final int PAGE_KEYS = 1_000;

    private final KeyValueStore store;
    private Iterator<Bytes> keys = Collections.emptyIterator();

    /** The cursor of the next page, or null after the last page. */
    private @Nullable ScanCursor cursor = ScanCursor.START;

    KeyIterator(KeyValueStore store) {
        this.store = store;
    }

    @Override
    public boolean hasNext() {
        // A page may be empty even though more pages follow.
        while (!keys.hasNext() && cursor != null) {
            ScanPage page = store.scan(cursor, PAGE_KEYS);
            keys = page.keys().iterator();
            cursor = page.isLast() ? null : page.next();
        }
        return keys.hasNext();
    }

    @Override
    public Bytes next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return keys.next();
    }
}
