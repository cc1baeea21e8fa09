package io.elastickv.embedded.internal.collection;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * Iterates over a {@link CountedTree} one leaf at a time. The iterator reads leaves ahead in groups that double in
 * size, so that a short iteration reads few pages and a long iteration needs few requests.
 */
final class TreeIterator implements Iterator<Entry> {
    private final Pages pages;
    private final byte[] root;
    private final long size;
    private final boolean reverse;
    private final List<Integer> offsets = new ArrayList<>();
    private Node leaf = new Node(Node.EMPTY);

    /** The position in the tree of the current leaf's first entry. */
    private long leafRank;

    private long index;
    private int readAhead = 1;

    TreeIterator(Pages pages, byte[] root, long size, long index, boolean reverse) {
        this.pages = pages;
        this.root = root;
        this.size = size;
        this.index = index;
        this.reverse = reverse;
    }

    @Override
    public boolean hasNext() {
        return index >= 0 && index < size;
    }

    @Override
    public Entry next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        if (index < leafRank || index - leafRank >= offsets.size()) {
            loadLeaf();
        }
        Entry entry = leaf.moveTo(offsets.get((int) (index - leafRank))).entry();
        index += reverse ? -1 : 1;
        return entry;
    }

    private void loadLeaf() {
        Node node = new Node(root);
        leafRank = 0;
        while (node.height() > 0) {
            int child = 0;
            for (node.moveTo(Node.FIRST); node.count <= index - leafRank; node.moveTo(node.position)) {
                leafRank += node.count;
                child++;
            }
            if (node.height() == 1 && !pages.isCached(node.page)) {
                prefetch(node.bytes, child);
            }
            node = new Node(pages.get(node.page, node.height() - 1));
        }
        leaf = node;
        offsets.clear();
        while (leaf.next()) {
            offsets.add(leaf.start);
        }
        if (index - leafRank >= offsets.size()) {
            throw Input.damaged("a node has fewer entries than its parent states");
        }
    }

    private void prefetch(byte[] parent, int child) {
        if (readAhead > 1) {
            List<Long> numbers = new ArrayList<>();
            Node link = new Node(parent);
            for (int i = 0; link.next(); i++) {
                int distance = reverse ? child - i : i - child;
                if (distance >= 0 && distance < readAhead) {
                    numbers.add(link.page);
                }
            }
            pages.prefetch(numbers);
        }
        readAhead = Math.min(2 * readAhead, Pages.MAX_PREFETCH);
    }
}
