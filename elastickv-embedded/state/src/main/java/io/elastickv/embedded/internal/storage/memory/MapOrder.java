package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.Page;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one map in all slots of a store, in one sorted tree. The index receives all changes from its creation on,
 * while {@link #build} adds the older keys.
 *
 * <p>Thread-safe. A thread may lock the index while holding a slot's lock, but not the other way round.
 */
final class MapOrder implements KeyTree.Pages {

    private static final int KEYS_PER_STEP = 64;

    /** All keys that can belong to the map. */
    final KeyInterval range;

    /** An empty bucket, which allocates the tree's pages and counts their memory. */
    private final Bucket memory;

    private final KeyTree keys = new KeyTree(this);
    private boolean closed;
    private int unusedReviews;
    private volatile boolean complete;

    // The position of the build, which only one thread at a time advances.
    private int slot;
    private KeyInterval unread;

    MapOrder(byte[] prefix, int firstSlot, Bucket memory) {
        this.range = KeyInterval.withPrefix(prefix);
        this.memory = memory;
        this.slot = firstSlot;
        this.unread = range;
    }

    boolean isComplete() {
        return complete;
    }

    /** Copies a few more keys from the store. */
    void build(MemoryStore store) {
        int next = store.nextSlot(slot, range.from());
        if (next > store.lastSlot()) {
            complete = true;
            return;
        }
        KeyInterval wanted = next == slot ? unread : range;
        List<byte[]> copied = store.read(next, reader -> {
            // The slot's lock prevents the removal of a key between reading and adding the key.
            List<byte[]> found = reader.keys(wanted, false, KEYS_PER_STEP);
            found.forEach(key -> change(key, true));
            return found;
        });
        boolean more = copied.size() == KEYS_PER_STEP;
        unread = more ? range.after(copied.get(KEYS_PER_STEP - 1)) : range;
        slot = more ? next : next + 1;
    }

    /** Adds or removes a key. */
    synchronized void change(byte[] key, boolean present) {
        if (closed) {
            return;
        }
        try {
            if (present) {
                keys.add(key);
            } else {
                keys.remove(key);
            }
        } catch (OutOfMemoryError e) {
            close(); // The tree may be half changed, and the replica can do without the index.
        }
    }

    /** Returns the first keys of the interval, or null if the index is incomplete or closed. */
    synchronized @Nullable List<byte[]> keys(KeyInterval interval, boolean reverse, int limit) {
        unusedReviews = 0;
        return complete && !closed ? keys.keys(interval, reverse, limit) : null;
    }

    /** Counts a review, and returns whether the index is closed or was not read during the given number of reviews. */
    synchronized boolean isObsoleteAfter(int reviews) {
        return ++unusedReviews > reviews || closed;
    }

    synchronized void close() {
        closed = true;
        keys.clear();
        memory.close();
    }

    @Override
    public Page newPage() {
        return memory.newPage();
    }

    @Override
    public void resized(long bytes) {
        // The index is not part of the replica's size, because a move or a checkpoint does not copy the index.
    }
}
