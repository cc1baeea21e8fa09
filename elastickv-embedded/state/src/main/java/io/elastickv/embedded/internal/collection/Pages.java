package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Caches the pages of one collection during one run of a function, and buffers the changes to those pages.
 *
 * <p>Page numbers come from two sources, which cannot collide. {@link #add} hands out even numbers, and never reuses a
 * number. The odd numbers are reserved for the buckets of the collection's hash table ({@link FieldTable}), which
 * computes a bucket's page number from a field's hash.
 */
final class Pages {
    /** The largest number of pages that are requested together. */
    static final int MAX_PREFETCH = 128;

    /** The number of pages that one run deletes itself. Further subtrees are left to {@link Owner#reclaim}. */
    private static final int DELETIONS_PER_RUN = 200;

    private static final class Page {
        @Nullable
        Bytes key;

        /** The contents, or null if the page is deleted. */
        byte @Nullable [] node;

        boolean changed;
        boolean stored;

        int unflushedBytes() {
            return changed && node != null ? node.length : 0;
        }
    }

    private final Keyspace keyspace;
    private final int slot;
    private final Map<Long, Page> cache = new LinkedHashMap<>();
    private final List<Owner.Subtree> detached = new ArrayList<>();
    private int deletions;

    /** The collection's id, or 0 until the first page is flushed. */
    long id;

    /** The number of pages that {@link #add} has ever created in this collection. */
    long added;

    /** Whether the collection has changed since the last flush. */
    boolean changed;

    /** The total size of the pages that have changed since the last flush. */
    long unflushedBytes;

    Pages(Keyspace keyspace, int slot) {
        this.keyspace = keyspace;
        this.slot = slot;
    }

    int slot() {
        return slot;
    }

    /** Records that the collection has changed, so that its head will be written. */
    void markChanged() {
        changed = true;
        keyspace.countChange();
    }

    long randomLong() {
        return keyspace.randomId();
    }

    /** Returns the node in a page, and checks its height. The check keeps damaged links from forming a cycle. */
    byte[] get(long number, int height) {
        Page page = cache.get(number);
        if (page == null) {
            Bytes key = Owner.pageKey(slot, id, number);
            page = loaded(number, key, keyspace.tx.get(key).orElse(null));
        }
        byte[] node = page.node;
        if (node == null) {
            throw Input.damaged("a page is missing");
        }
        if (node.length == 0 || node[0] != height) {
            throw Input.damaged("a page has the wrong height");
        }
        return node;
    }

    boolean isCached(long number) {
        return cache.containsKey(number);
    }

    /** Reads those of the given pages that are not cached with one request. */
    void prefetch(Collection<Long> numbers) {
        Map<Bytes, Long> missing = new LinkedHashMap<>();
        for (long number : numbers) {
            if (!isCached(number)) {
                missing.put(Owner.pageKey(slot, id, number), number);
            }
        }
        if (missing.size() > 1) {
            Map<Bytes, Bytes> values = keyspace.tx.getAll(missing.keySet());
            missing.forEach((key, number) -> loaded(number, key, values.get(key)));
        }
    }

    private Page loaded(long number, Bytes key, @Nullable Bytes value) {
        if (value != null) {
            keyspace.countPage(value.length());
        }
        Page page = new Page();
        page.key = key;
        page.node = value == null ? null : UnsafeBytes.array(value);
        page.stored = true;
        cache.put(number, page);
        return page;
    }

    /** Stores a node in a new page and returns the page's number. */
    long add(byte[] node) {
        long number = 2 * ++added;
        put(number, node);
        return number;
    }

    /** Replaces a page that has been read, or creates a page. */
    void put(long number, byte[] node) {
        Page page = cache.computeIfAbsent(number, _ -> new Page());
        unflushedBytes += node.length - page.unflushedBytes();
        page.node = node;
        page.changed = true;
    }

    void delete(long number) {
        Page page = cache.get(number);
        if (page == null) {
            page = loaded(number, Owner.pageKey(slot, id, number), null);
        }
        unflushedBytes -= page.unflushedBytes();
        page.node = null;
        page.changed = true;
        deletions++;
    }

    /** Deletes a page and all pages under it, or detaches them if this run has deleted many pages already. */
    void deleteSubtree(long number, int height) {
        if (height > 0) {
            // A cached page may differ from the stored page, which is the version that Owner.reclaim would follow.
            if (deletions >= DELETIONS_PER_RUN && !isCached(number)) {
                detached.add(new Owner.Subtree(number, height));
                return;
            }
            for (Node node = new Node(get(number, height)); node.next(); ) {
                deleteSubtree(node.page, height - 1);
            }
        }
        delete(number);
    }

    /** Copies the pages under the links of a node to another collection, in which they keep their numbers. */
    void copyLinked(byte[] parent, Pages target) {
        List<Long> numbers = Node.links(parent);
        prefetch(numbers);
        for (long number : numbers) {
            byte[] child = get(number, Math.max(0, parent[0] - 1));
            target.put(number, child);
            if (child[0] > 0) {
                copyLinked(child, target);
            }
        }
    }

    /** Writes the changed pages, and the owner record if the record is new or outdated. */
    void flush(Bytes headKey, boolean renamed) {
        Transaction tx = keyspace.tx;
        if (id != 0 && (renamed || !detached.isEmpty())) {
            Bytes ownerKey = Owner.key(slot, id);
            tx.get(ownerKey).ifPresent(record -> detached.addAll(0, Owner.detached(record)));
            tx.put(ownerKey, Owner.encode(headKey, detached));
            detached.clear();
        }
        cache.forEach((number, page) -> {
            byte[] node = page.node;
            if (page.changed && (node != null || page.stored)) {
                if (id == 0) {
                    id = keyspace.randomId() | 1;
                    tx.put(Owner.key(slot, id), Owner.encode(headKey, List.of()));
                }
                Bytes key = page.key != null ? page.key : Owner.pageKey(slot, id, number);
                if (node == null) {
                    tx.delete(key);
                } else {
                    tx.put(key, UnsafeBytes.wrap(node));
                }
                page.stored = node != null;
            }
            page.changed = false;
        });
        unflushedBytes = 0;
        changed = false;
    }

    /** Forgets all pages and the id. The stored pages then have no head, so the background sweeper deletes them. */
    void abandon() {
        cache.clear();
        detached.clear();
        id = 0;
        added = 0;
        deletions = 0;
        unflushedBytes = 0;
        changed = false;
    }
}
