package io.elastickv.embedded.internal.collection;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A B+tree in which each link also holds the number of entries under it, so that an entry can be found by its key or by
 * its position in O(log n). The root is stored in the collection's head, and every other node is a page.
 *
 * <p>A tree is used in one of two ways: as a map that is sorted by the unsigned bytes of its keys, or as a sequence
 * whose entries are addressed only by position. A sequence should put its data into the entries' values and not into
 * their keys. Splitting a node can copy a prefix of a key into the parent node, so data in the keys would waste space
 * there.
 *
 * <p>An inner node consists of links to its children, and each link has a key that is at most the smallest key under
 * that child. The key of a node's first link is ignored, because the first child takes all keys below the key of the
 * second link.
 *
 * <p>An entry is never divided among pages. An entry that exceeds the normal size of a page gets a leaf of its own.
 */
public final class CountedTree {
    /** The size above which a page is split. */
    static final int PAGE_BYTES = 1536;

    /** The size above which a root that is a leaf moves out of the head. */
    static final int INLINE_BYTES = 4096;

    private static final int UNDERFULL_BYTES = PAGE_BYTES / 4;

    /** The kind of a change, which decides how nodes are split and merged. */
    private enum Change {
        /** Nodes that are too large are split in the middle. */
        GROW,
        /** A leaf is split next to the new first entry, so that leaves stay full when a list grows at the front. */
        PREPEND,
        /** A leaf is split next to the new last entry. */
        APPEND,
        /** Nodes that are too small are merged with a neighbor. */
        SHRINK
    }

    /** The cursors on the way from the root to a leaf, indexed by height. */
    private static final class Path {
        final Node[] nodes;

        /** For each height, the position in the tree of the first entry that the cursor's current entry stands for. */
        final long[] ranks;

        boolean found;

        Path(int height) {
            nodes = new Node[height + 1];
            ranks = new long[height + 1];
        }

        Node leaf() {
            return nodes[0];
        }
    }

    private final Pages pages;
    private long size;
    private byte[] root;

    CountedTree(Pages pages, long size, byte[] root) {
        if (new Node(root).hasMore() != (size > 0) || (size == 0 && root[0] != 0)) {
            throw Input.damaged("the size of a tree does not match its root");
        }
        this.pages = pages;
        this.size = size;
        this.root = root;
    }

    byte[] root() {
        return root;
    }

    /** Empties the tree after the collection has abandoned its pages. */
    void reset() {
        size = 0;
        root = Node.EMPTY;
    }

    public long size() {
        return size;
    }

    /** Returns the value of a key, or null if the tree does not contain the key. */
    public byte @Nullable [] get(byte[] key) {
        Path path = seek(key);
        return path.found ? path.leaf().value() : null;
    }

    /** Returns the number of entries whose keys are less than the given key. */
    public long rank(byte[] key) {
        return Math.min(seek(key).ranks[0], size);
    }

    /** Sets the value of a key. Returns the previous value, or null if the key is new. */
    public byte @Nullable [] put(byte[] key, byte[] value) {
        Path path = seek(key);
        if (!path.found) {
            insert(path, key, value);
            return null;
        }
        byte[] previous = path.leaf().value();
        replaceValue(path, value);
        return previous;
    }

    /** Removes a key. Returns its value, or null if the tree did not contain the key. */
    public byte @Nullable [] remove(byte[] key) {
        Path path = seek(key);
        if (!path.found) {
            return null;
        }
        byte[] previous = path.leaf().value();
        update(path, 0, path.leaf().replace(Node.NO_BYTES), -1, Change.SHRINK);
        return previous;
    }

    /** Returns the entry at a position from 0 to {@code size() - 1}. */
    public Entry at(long index) {
        return seek(Objects.checkIndex(index, size)).leaf().entry();
    }

    /** Inserts an entry into a sequence, at a position from 0 to {@code size()}. */
    public void insertAt(long index, byte[] key, byte[] value) {
        Objects.checkIndex(index, size + 1);
        Path path = size == 0 ? seek(key) : seek(Math.min(index, size - 1));
        if (index == size) {
            path.leaf().next();
            path.ranks[0] = size;
        }
        insert(path, key, value);
    }

    /** Replaces the value of the entry at a position. */
    public void setAt(long index, byte[] value) {
        replaceValue(seek(Objects.checkIndex(index, size)), value);
    }

    /**
     * Removes the entries from position {@code from} up to, but not including, position {@code to}. Subtrees that lie
     * entirely within the range are unlinked as a whole, so the cost hardly depends on the length of the range.
     */
    public void removeRange(long from, long to) {
        Objects.checkFromToIndex(from, to, size);
        long remaining = to - from;
        int steps = 0;
        for (; remaining > 0; steps++) {
            Path path = seek(from);
            int height = root[0];
            while (path.ranks[height] != from || path.nodes[height].count > remaining) {
                if (--height < 0) {
                    throw Input.damaged("a leaf contains a link");
                }
            }
            Node node = path.nodes[height];
            int start = node.start;
            long removed = 0;
            do {
                removed += node.count;
                if (height > 0) {
                    pages.deleteSubtree(node.page, height - 1);
                }
            } while (node.next() && node.count <= remaining - removed);
            remaining -= removed;
            // Merging before the last step would pull the rest of the range into this node, one page after another.
            Change change = remaining == 0 ? Change.SHRINK : Change.GROW;
            update(path, height, Node.splice(node.bytes, start, node.start, Node.NO_BYTES), -removed, change);
        }
        if (steps > 1 && from > 0) {
            Path before = seek(from - 1);
            update(before, 0, before.leaf().bytes, 0, Change.SHRINK);
        }
    }

    /**
     * Returns the entries from a position to the last entry, or to the first entry if {@code reverse} is true. There
     * are no entries if the position is outside the tree. The tree must not be changed during the iteration.
     */
    public Iterator<Entry> from(long index, boolean reverse) {
        return new TreeIterator(pages, root, size, index, reverse);
    }

    /** Returns the path to the first entry of a leaf that is not less than the key, or to the end of that leaf. */
    private Path seek(byte[] key) {
        Path path = new Path(root[0]);
        Node node = new Node(root);
        long rank = 0;
        for (int height = root[0]; height > 0; height--) {
            int chosen = node.moveTo(Node.FIRST).start;
            long count = node.count;
            while (node.next() && node.compareKey(key) <= 0) {
                rank += count;
                chosen = node.start;
                count = node.count;
            }
            path.nodes[height] = node.moveTo(chosen);
            path.ranks[height] = rank;
            node = new Node(pages.get(node.page, height - 1));
        }
        int order = -1;
        while (node.next() && (order = node.compareKey(key)) < 0) {
            rank++;
        }
        path.nodes[0] = node;
        path.ranks[0] = rank;
        path.found = order == 0;
        return path;
    }

    private Path seek(long index) {
        Path path = new Path(root[0]);
        Node node = new Node(root);
        long rank = 0;
        for (int height = root[0]; ; height--) {
            node.moveTo(Node.FIRST);
            while (node.count <= index - rank) {
                rank += node.count;
                node.moveTo(node.position);
            }
            path.nodes[height] = node;
            path.ranks[height] = rank;
            if (height == 0) {
                return path;
            }
            node = new Node(pages.get(node.page, height - 1));
        }
    }

    private void insert(Path path, byte[] key, byte[] value) {
        Node leaf = path.leaf();
        Change change = path.ranks[0] == size ? Change.APPEND : path.ranks[0] == 0 ? Change.PREPEND : Change.GROW;
        update(path, 0, Node.splice(leaf.bytes, leaf.start, leaf.start, Node.encode(key, value)), 1, change);
    }

    private void replaceValue(Path path, byte[] value) {
        Node leaf = path.leaf();
        byte[] changed = leaf.replace(Node.encode(leaf.key(), value));
        update(path, 0, changed, 0, changed.length < leaf.bytes.length ? Change.SHRINK : Change.GROW);
    }

    /** Replaces the node at one height of a path, and updates the nodes above it. */
    private void update(Path path, int height, byte[] replacement, long addedEntries, Change change) {
        pages.markChanged();
        size += addedEntries;
        byte[] node = replacement;
        for (int above = height + 1; above < path.nodes.length; above++) {
            node = replaceChild(path.nodes[above], node, addedEntries, change);
        }
        if (node.length == Node.FIRST) {
            node = Node.EMPTY;
        }
        while (change == Change.SHRINK && node[0] > 0) {
            Node link = new Node(node).moveTo(Node.FIRST);
            byte[] onlyChild = link.hasMore() ? null : pages.get(link.page, node[0] - 1);
            if (onlyChild == null || onlyChild.length > PAGE_BYTES) {
                break;
            }
            pages.delete(link.page);
            node = onlyChild;
        }
        // Very long keys can keep an inner node too large. The first link has no key, so one link is always small.
        while (node.length > (node[0] == 0 ? INLINE_BYTES : PAGE_BYTES)) {
            ByteArrayOutputStream links = new ByteArrayOutputStream(64);
            store(node, Node.NO_BYTES, 0, Change.GROW, links);
            node = Node.of(node[0] + 1, links.toByteArray());
        }
        root = node;
    }

    /** Stores the new version of the child to which a parent's cursor links, and returns the parent's new version. */
    private byte[] replaceChild(Node parent, byte[] child, long addedEntries, Change change) {
        if (child.length == Node.FIRST) {
            pages.delete(parent.page);
            return parent.replace(Node.NO_BYTES);
        }
        if (child.length > PAGE_BYTES) {
            ByteArrayOutputStream links = new ByteArrayOutputStream(64);
            store(child, parent.key(), parent.page, change, links);
            return parent.replace(links.toByteArray());
        }
        pages.put(parent.page, child);
        byte[] updated = parent.replace(Node.encodeLink(parent.key(), parent.page, parent.count + addedEntries));
        return change == Change.SHRINK && child.length < UNDERFULL_BYTES ? merge(updated, parent.start) : updated;
    }

    /** Merges the child whose link is at an offset with a neighbor, if both fit into one page. */
    private byte[] merge(byte[] parent, int offset) {
        Node left = new Node(parent).moveTo(Node.FIRST);
        while (left.position < offset) {
            left.next();
        }
        if (!left.hasMore()) {
            return parent;
        }
        Node right = new Node(parent).moveTo(left.position);
        int height = parent[0] - 1;
        byte[] leftChild = pages.get(left.page, height);
        byte[] rightChild = pages.get(right.page, height);
        if (height > 0) {
            Node first = new Node(rightChild).moveTo(Node.FIRST);
            rightChild = first.replace(Node.encodeLink(right.key(), first.page, first.count));
        }
        if (leftChild.length + rightChild.length > PAGE_BYTES) {
            return parent;
        }
        pages.put(left.page, Node.merge(leftChild, rightChild));
        pages.delete(right.page);
        return Node.splice(
                parent, left.start, right.position, Node.encodeLink(left.key(), left.page, left.count + right.count));
    }

    /**
     * Stores a node in as many pages as it needs, and writes a link to each page.
     *
     * @param page the number of the first page, or 0 for a new page
     */
    private void store(byte[] node, byte[] lowerBound, long page, Change change, ByteArrayOutputStream links) {
        int cut = node.length > PAGE_BYTES ? chooseCut(node, change) : 0;
        if (cut == 0) {
            if (page != 0) {
                pages.put(page, node);
            }
            links.writeBytes(Node.encodeLink(lowerBound, page != 0 ? page : pages.add(node), Node.total(node)));
            return;
        }
        Node last = new Node(node).moveTo(Node.FIRST);
        while (last.position < cut) {
            last.next();
        }
        Node first = new Node(node).moveTo(cut);
        byte[] separator = node[0] == 0 ? separator(last.key(), first.key()) : first.key();
        byte[] right = node[0] == 0
                ? Node.splice(node, Node.FIRST, cut, Node.NO_BYTES)
                : Node.splice(
                        node, Node.FIRST, first.position, Node.encodeLink(Node.NO_BYTES, first.page, first.count));
        store(Arrays.copyOf(node, cut), lowerBound, page, Change.GROW, links);
        store(right, separator, 0, Change.GROW, links);
    }

    /**
     * Returns the offset at which to split a node, or 0 if the node has too few entries. Each part of an inner node
     * keeps at least two links, which keeps the height logarithmic even if the keys are larger than a page.
     */
    private static int chooseCut(byte[] node, Change change) {
        List<Integer> offsets = new ArrayList<>();
        for (Node cursor = new Node(node); cursor.next(); ) {
            offsets.add(cursor.start);
        }
        boolean leaf = node[0] == 0;
        int target =
                leaf && change == Change.APPEND ? node.length : leaf && change == Change.PREPEND ? 0 : node.length / 2;
        int minimum = leaf ? 1 : 2;
        int best = 0;
        for (int i = minimum; i <= offsets.size() - minimum; i++) {
            if (best == 0 || Math.abs(offsets.get(i) - target) < Math.abs(best - target)) {
                best = offsets.get(i);
            }
        }
        return best;
    }

    /** Returns the shortest prefix of {@code right} that is greater than {@code left}, if the keys are in order. */
    private static byte[] separator(byte[] left, byte[] right) {
        return Arrays.compareUnsigned(left, right) < 0
                ? Arrays.copyOf(right, Arrays.mismatch(left, right) + 1)
                : Node.NO_BYTES;
    }
}
