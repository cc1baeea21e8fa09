package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.engine.Page;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set of keys, stored as a B+tree in which each node records the number of keys in its subtree. With these
 * counts, two operations take logarithmic time: finding the key at a given rank (position in sorted order), and
 * counting the keys in a range.
 *
 * <p>The tree stores its keys in {@linkplain KeyPage pages} that the storage engine provides. A page holds up to 256
 * keys. Only the tree nodes above the pages are Java objects, and these nodes take about 100 bytes per page.
 *
 * <p>Reads may run concurrently with each other, but not with a write.
 */
public final class KeyTree {

    /** Provides pages and learns how much memory they use. */
    public interface Pages {

        Page newPage();

        /** Records that the pages of a tree have grown by {@code bytes}, which is negative if they have shrunk. */
        void resized(long bytes);
    }

    // A leaf is divided when it exceeds MAX_LEAF_KEYS or MAX_LEAF_BYTES. A leaf with fewer than MIN_DIVIDED_KEYS keys
    // is never divided.
    private static final int MAX_LEAF_KEYS = 256;
    private static final int MAX_LEAF_BYTES = 8 << 10;
    private static final int MIN_DIVIDED_KEYS = 16;

    private static final int MAX_CHILDREN = 32;
    private static final byte[] NO_FLOOR = {};

    private abstract static class Node {
        /**
         * The separator key between this node and its left sibling. The value has no meaning if this node is its
         * parent's first child.
         */
        byte[] floor = NO_FLOOR;

        long size;
    }

    private static final class Leaf extends Node {
        final Page page;

        Leaf(Page page) {
            this.page = page;
        }

        List<byte[]> keys() {
            List<byte[]> keys = new ArrayList<>((int) size);
            KeyPage.read(page, 0, (int) size, keys);
            return keys;
        }
    }

    private static final class Branch extends Node {
        final List<Node> children;

        Branch(List<? extends Node> children) {
            this.children = new ArrayList<>(children);
            this.floor = children.get(0).floor;
            this.size = children.stream().mapToLong(child -> child.size).sum();
        }

        int indexOf(byte[] key) {
            int low = 0;
            int high = children.size() - 1;
            while (low < high) {
                int middle = (low + high + 1) >>> 1;
                if (Arrays.compareUnsigned(children.get(middle).floor, key) <= 0) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            return low;
        }
    }

    private final Pages pages;
    private final int maxLeafKeys;
    private @Nullable Node root;

    KeyTree(Pages pages) {
        this(pages, MAX_LEAF_KEYS);
    }

    /** Creates a tree with smaller leaves, which are faster to search but need more heap. */
    public KeyTree(Pages pages, int maxLeafKeys) {
        this.maxLeafKeys = maxLeafKeys;
        this.pages = pages;
    }

    public long size() {
        return root == null ? 0 : root.size;
    }

    public boolean isEmpty() {
        return root == null;
    }

    boolean contains(byte[] key) {
        Node node = root;
        while (node instanceof Branch branch) {
            node = branch.children.get(branch.indexOf(key));
        }
        return node instanceof Leaf leaf && KeyPage.find(leaf.page, key) >= 0;
    }

    /** Returns the number of keys that are less than {@code key}. Null stands for a key above all keys. */
    long rank(byte @Nullable [] key) {
        if (key == null || key.length == 0) {
            return key == null ? size() : 0;
        }
        long rank = 0;
        Node node = root;
        while (node instanceof Branch branch) {
            int index = branch.indexOf(key);
            for (int i = 0; i < index; i++) {
                rank += branch.children.get(i).size;
            }
            node = branch.children.get(index);
        }
        int position = node instanceof Leaf leaf ? KeyPage.find(leaf.page, key) : 0;
        return rank + (position >= 0 ? position : -position - 1);
    }

    public long count(KeyInterval interval) {
        return Math.max(0, rank(interval.to()) - rank(interval.from()));
    }

    /**
     * Returns the first {@code limit} keys of an interval in ascending order. If {@code reverse} is true, returns the
     * last {@code limit} keys in descending order instead. Returns fewer keys if the interval has fewer.
     */
    public List<byte[]> keys(KeyInterval interval, boolean reverse, int limit) {
        if (reverse) {
            long to = rank(interval.to());
            List<byte[]> keys = slice(Math.max(rank(interval.from()), to - limit), to);
            Collections.reverse(keys);
            return keys;
        }
        List<byte[]> keys = new ArrayList<>();
        if (root != null && limit > 0) {
            collect(root, interval, limit, keys);
        }
        return keys;
    }

    /** Appends a node's keys in an interval to a list, and returns whether the next node may contribute more. */
    private static boolean collect(Node node, KeyInterval interval, int limit, List<byte[]> into) {
        if (node instanceof Leaf leaf) {
            return KeyPage.read(leaf.page, interval, limit, into);
        }
        Branch branch = (Branch) node;
        for (int i = branch.indexOf(interval.from()); i < branch.children.size(); i++) {
            if (!collect(branch.children.get(i), interval, limit, into)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the keys whose rank is at least {@code from} and less than {@code to}, in a modifiable list. */
    List<byte[]> slice(long from, long to) {
        List<byte[]> keys = new ArrayList<>();
        if (root != null && from < to) {
            slice(root, from, to, keys);
        }
        return keys;
    }

    private static void slice(Node node, long from, long to, List<byte[]> into) {
        if (node instanceof Leaf leaf) {
            KeyPage.read(leaf.page, (int) Math.max(0, from), (int) Math.min(to, leaf.size), into);
            return;
        }
        long offset = 0;
        for (Node child : ((Branch) node).children) {
            if (offset >= to) {
                return;
            }
            if (offset + child.size > from) {
                slice(child, from - offset, to - offset, into);
            }
            offset += child.size;
        }
    }

    /** Inserts a key and returns true, or returns false if the tree already contains the key. */
    public boolean add(byte[] key) {
        Node top = root == null ? new Leaf(pages.newPage()) : root;
        if (!add(top, key)) {
            return false;
        }
        Node sibling = divideIfLarge(top);
        root = sibling == null ? top : new Branch(List.of(top, sibling));
        return true;
    }

    private boolean add(Node node, byte[] key) {
        if (node instanceof Leaf leaf) {
            int capacity = leaf.page.capacity();
            if (!KeyPage.add(leaf.page, key)) {
                return false;
            }
            reportResize(leaf, capacity);
        } else {
            Branch branch = (Branch) node;
            int index = branch.indexOf(key);
            Node child = branch.children.get(index);
            if (!add(child, key)) {
                return false;
            }
            Node sibling = divideIfLarge(child);
            if (sibling != null) {
                branch.children.add(index + 1, sibling);
            }
        }
        node.size++;
        return true;
    }

    /** If a node is too large, moves its upper half to a new node and returns the new node. Otherwise, returns null. */
    private @Nullable Node divideIfLarge(Node node) {
        if (node instanceof Leaf leaf) {
            if (leaf.size <= maxLeafKeys && (leaf.page.length() <= MAX_LEAF_BYTES || leaf.size < MIN_DIVIDED_KEYS)) {
                return null;
            }
            List<byte[]> keys = leaf.keys();
            int half = keys.size() / 2;
            Leaf upper = newLeaf(keys.subList(half, keys.size()));
            // The shortest separator needs the least heap.
            upper.floor = Arrays.copyOf(keys.get(half), Arrays.mismatch(keys.get(half - 1), keys.get(half)) + 1);
            setKeys(leaf, keys.subList(0, half));
            return upper;
        }
        List<Node> children = ((Branch) node).children;
        if (children.size() <= MAX_CHILDREN) {
            return null;
        }
        List<Node> moved = children.subList(children.size() / 2, children.size());
        Branch upper = new Branch(moved);
        moved.clear();
        node.size -= upper.size;
        return upper;
    }

    /** Removes a key and returns true, or returns false if the tree does not contain the key. */
    public boolean remove(byte[] key) {
        boolean removed = root != null && remove(root, key);
        shortenRoot();
        return removed;
    }

    private boolean remove(Node node, byte[] key) {
        if (node instanceof Leaf leaf) {
            int capacity = leaf.page.capacity();
            if (!KeyPage.remove(leaf.page, key)) {
                return false;
            }
            reportResize(leaf, capacity);
        } else {
            Branch branch = (Branch) node;
            int index = branch.indexOf(key);
            if (!remove(branch.children.get(index), key)) {
                return false;
            }
            if (branch.children.get(index).size == 0) {
                free(branch.children.remove(index));
            } else if (!mergeIfSmall(branch, index + 1)) {
                mergeIfSmall(branch, index);
            }
        }
        node.size--;
        return true;
    }

    /** Merges the child at {@code index} into its left sibling if the result is at most half full. */
    private boolean mergeIfSmall(Branch parent, int index) {
        if (index == 0 || index >= parent.children.size()) {
            return false;
        }
        Node left = parent.children.get(index - 1);
        Node right = parent.children.get(index);
        if (left instanceof Leaf lower && right instanceof Leaf upper) {
            if (lower.size + upper.size > maxLeafKeys / 2
                    || lower.page.length() + upper.page.length() > MAX_LEAF_BYTES / 2) {
                return false;
            }
            List<byte[]> keys = lower.keys();
            keys.addAll(upper.keys());
            setKeys(lower, keys);
            free(upper);
        } else {
            List<Node> lower = ((Branch) left).children;
            List<Node> upper = ((Branch) right).children;
            if (lower.size() + upper.size() > MAX_CHILDREN / 2) {
                return false;
            }
            upper.get(0).floor = right.floor;
            lower.addAll(upper);
            left.size += right.size;
        }
        parent.children.remove(index);
        return true;
    }

    private void shortenRoot() {
        while (root instanceof Branch branch && branch.children.size() == 1) {
            root = branch.children.get(0);
        }
        if (root != null && root.size == 0) {
            clear();
        }
    }

    /**
     * Removes the keys of an interval and returns them as a new tree. Whole pages move to the new tree, so the time is
     * proportional to the number of pages rather than keys.
     */
    KeyTree cut(KeyInterval interval) {
        long from = rank(interval.from());
        long to = rank(interval.to());
        List<Node> level = new ArrayList<>();
        if (root != null && from < to) {
            cut(root, from, to, level);
            shortenRoot();
        }
        while (level.size() > 1) {
            List<Node> parents = new ArrayList<>();
            for (int i = 0; i < level.size(); i += MAX_CHILDREN) {
                parents.add(new Branch(level.subList(i, Math.min(level.size(), i + MAX_CHILDREN))));
            }
            level = parents;
        }
        KeyTree removed = new KeyTree(pages, maxLeafKeys);
        removed.root = level.isEmpty() ? null : level.get(0);
        return removed;
    }

    /** Moves the keys with the given ranks out of a node, and appends leaves with these keys to {@code removed}. */
    private void cut(Node node, long from, long to, List<Node> removed) {
        if (node instanceof Leaf leaf) {
            List<byte[]> keys = leaf.keys();
            List<byte[]> inside = keys.subList((int) Math.max(0, from), (int) Math.min(to, leaf.size));
            Leaf part = newLeaf(inside);
            part.floor = inside.get(0);
            removed.add(part);
            inside.clear();
            setKeys(leaf, keys);
            return;
        }
        List<Node> children = ((Branch) node).children;
        List<Node> kept = new ArrayList<>();
        long offset = 0;
        for (Node child : children) {
            long size = child.size;
            if (offset >= from && offset + size <= to) {
                collectLeaves(child, child == children.get(0) ? firstKey(child) : child.floor, removed);
            } else {
                if (offset < to && offset + size > from) {
                    cut(child, from - offset, to - offset, removed);
                }
                kept.add(child);
            }
            offset += size;
        }
        children.clear();
        children.addAll(kept);
        node.size -= Math.min(to, node.size) - Math.max(0, from);
    }

    private static byte[] firstKey(Node node) {
        List<byte[]> first = new ArrayList<>(1);
        slice(node, 0, 1, first);
        return first.get(0);
    }

    /**
     * Appends all leaves of the subtree {@code node} to a list, and gives each leaf a valid lower bound for its keys.
     *
     * <p>The parameter {@code floor} is the lower bound of the whole subtree, and becomes the bound of the first leaf.
     * That leaf needs it because the tree keeps no valid bound for the first child of a branch.
     */
    private static void collectLeaves(Node node, byte[] floor, List<Node> into) {
        if (node instanceof Branch branch) {
            for (int i = 0; i < branch.children.size(); i++) {
                Node child = branch.children.get(i);
                collectLeaves(child, i == 0 ? floor : child.floor, into);
            }
        } else {
            node.floor = floor;
            into.add(node);
        }
    }

    /** Removes all keys and frees their pages. */
    void clear() {
        if (root != null) {
            free(root);
            root = null;
        }
    }

    private void free(Node node) {
        if (node instanceof Leaf leaf) {
            int capacity = leaf.page.capacity();
            leaf.page.free();
            reportResize(leaf, capacity);
        } else {
            ((Branch) node).children.forEach(this::free);
        }
    }

    private Leaf newLeaf(List<byte[]> keys) {
        Leaf leaf = new Leaf(pages.newPage());
        setKeys(leaf, keys);
        return leaf;
    }

    private void setKeys(Leaf leaf, List<byte[]> keys) {
        int capacity = leaf.page.capacity();
        KeyPage.write(leaf.page, keys);
        leaf.size = keys.size();
        reportResize(leaf, capacity);
    }

    private void reportResize(Leaf leaf, int oldCapacity) {
        if (leaf.page.capacity() != oldCapacity) {
            pages.resized((long) leaf.page.capacity() - oldCapacity);
        }
    }
}
