package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The decoded head of a collection: some metadata, any small number of {@link CountedTree}s, and at most one
 * {@link FieldTable}. Each type of collection decides which of these parts it uses.
 *
 * <p>After the {@linkplain Head header}, a head contains the number of pages ever added, the metadata, the number of
 * trees, each tree, and then the table if the collection has one.
 */
public final class StoredCollection {
    private static final int MAX_TREES = 16;
    private static final long ENTRY_OVERHEAD_BYTES = 2;
    private static final long MAX_SAMPLED_BYTES = 1 << 20;

    private final ValueType type;
    private final Thresholds thresholds;
    private final List<CountedTree> trees = new ArrayList<>(2);
    private byte[] metadata = Node.NO_BYTES;
    private @Nullable FieldTable table;
    final Pages pages;

    /** Whether the head has moved to another key since the owner record was written. */
    boolean renamed;

    /** Creates an empty collection. */
    StoredCollection(Keyspace keyspace, Bytes key, ValueType type) {
        this.type = type;
        this.thresholds = keyspace.thresholds();
        this.pages = new Pages(keyspace, KeySlot.of(key));
    }

    static StoredCollection decode(Keyspace keyspace, Bytes key, ValueType type, Bytes head) {
        StoredCollection collection = new StoredCollection(keyspace, key, type);
        collection.pages.id = Head.idOf(key, head);
        collection.readBody(new Input(UnsafeBytes.array(head), Head.HEADER_BYTES));
        return collection;
    }

    /** Returns the metadata in a head, without decoding the trees. */
    static byte[] metadataOf(Bytes head) {
        Input body = new Input(UnsafeBytes.array(head), Head.HEADER_BYTES);
        body.number();
        return body.array();
    }

    /** Returns the size of the table of a hash or a set, or else the size of the first tree. */
    static long sizeOf(ValueType type, Input body) {
        body.number();
        body.skip(body.number());
        for (long trees = body.number(); trees > 0; trees--) {
            long size = body.number();
            if (type != ValueType.HASH && type != ValueType.SET) {
                return size;
            }
            body.skip(body.number());
        }
        return body.hasMore() ? FieldTable.sizeOf(body) : 0;
    }

    private void readBody(Input in) {
        pages.added = in.number();
        metadata = in.array();
        long treeCount = in.number();
        if (treeCount > MAX_TREES) {
            throw Input.damaged("the head has too many trees");
        }
        for (int i = 0; i < treeCount; i++) {
            trees.add(new CountedTree(pages, in.number(), in.array()));
        }
        table = in.hasMore() ? new FieldTable(pages, in) : null;
        if (in.hasMore()) {
            throw Input.damaged("the head is too long");
        }
    }

    /** Returns the approximate size of the head without its header. */
    private int bodyCapacity() {
        int capacity = metadata.length + 64 + (table == null ? 0 : table.inlineBytes());
        for (CountedTree tree : trees) {
            capacity += tree.root().length;
        }
        return capacity;
    }

    /** Returns the approximate memory of the head and of the changed pages. */
    long unflushedBytes() {
        return bodyCapacity() + pages.unflushedBytes;
    }

    private byte[] encode(byte[] header) {
        return ByteWriter.encode(out -> {
            out.putRaw(header).putVarint(pages.added).putBytes(metadata).putVarint(trees.size());
            for (CountedTree tree : trees) {
                out.putVarint(tree.size()).putBytes(tree.root());
            }
            if (table != null) {
                table.writeTo(out);
            }
        });
    }

    public ValueType type() {
        return type;
    }

    public Thresholds thresholds() {
        return thresholds;
    }

    /** Estimates the stored size in bytes from the first {@code samples} entries of the table and of each tree. */
    public long estimateBytes(int samples) {
        long bytes = Head.HEADER_BYTES + (long) metadata.length;
        for (CountedTree tree : trees) {
            bytes += tree.size() == 0 ? 0 : estimateBytes(tree.from(0, false), tree.size(), samples);
        }
        return bytes + (table == null ? 0 : estimateBytes(table.iterator(), table.size(), samples));
    }

    private static long estimateBytes(Iterator<Entry> entries, long size, int samples) {
        long bytes = 0;
        int seen = 0;
        for (; seen < samples && bytes < MAX_SAMPLED_BYTES && entries.hasNext(); seen++) {
            Entry entry = entries.next();
            bytes += ENTRY_OVERHEAD_BYTES + entry.key().length + entry.value().length;
        }
        return seen == 0 ? 0 : Math.round((double) bytes / seen * size);
    }

    /** Returns the tree with an index from 0 to 15. A tree that has not been used before is empty. */
    public CountedTree tree(int index) {
        if (index >= MAX_TREES) {
            throw new IllegalArgumentException("index = " + index + ": must be less than " + MAX_TREES);
        }
        while (trees.size() <= index) {
            trees.add(new CountedTree(pages, 0, Node.EMPTY));
        }
        return trees.get(index);
    }

    /** Returns the hash table, which is empty if it has not been used before. */
    public FieldTable table() {
        if (table == null) {
            table = new FieldTable(pages);
        }
        return table;
    }

    /** Returns the bytes that the collection's type keeps in the head. A new collection has no such bytes. */
    public byte[] metadata() {
        return metadata;
    }

    public void metadata(byte[] metadata) {
        this.metadata = metadata;
        pages.markChanged();
    }

    /** Returns whether the collection's key exists. Only a stream exists without elements. */
    boolean exists() {
        for (CountedTree tree : trees) {
            if (tree.size() > 0) {
                return true;
            }
        }
        return type == ValueType.STREAM || (table != null && table.size() > 0);
    }

    /** Removes the metadata and all elements in constant time. The trees and the table stay usable. */
    public void clear() {
        reset();
        pages.markChanged();
    }

    /** Turns this object into a new collection, without counting that as a change. */
    void reset() {
        pages.abandon();
        trees.forEach(CountedTree::reset);
        metadata = Node.NO_BYTES;
        if (table != null) {
            table.reset();
        }
    }

    /** Returns a copy for another key. All pages are read, and the copy gets pages of its own. */
    StoredCollection copy(Keyspace keyspace, Bytes key) {
        StoredCollection copy = new StoredCollection(keyspace, key, type);
        copy.readBody(new Input(encode(Node.NO_BYTES), 0));
        for (CountedTree tree : trees) {
            pages.copyLinked(tree.root(), copy.pages);
        }
        if (table != null) {
            table.copyPages(copy.pages);
        }
        return copy;
    }

    /** Writes the changed pages and returns the new head. */
    Bytes flush(Bytes key) {
        pages.flush(key, renamed);
        renamed = false;
        return UnsafeBytes.wrap(encode(Head.header(key, type, pages.id)));
    }
}
