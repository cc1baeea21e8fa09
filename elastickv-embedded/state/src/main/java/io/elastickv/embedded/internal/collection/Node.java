package io.elastickv.embedded.internal.collection;

import io.elastickv.embedded.internal.codec.Varints;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A cursor over the entries of an encoded node. A node is an immutable byte array that is searched in place and changed
 * by copying the array with one range replaced.
 *
 * <p>A node starts with one byte for its height, which is 0 for a leaf. The entries follow, and each entry has four
 * fields:
 *
 * <ul>
 *   <li>Twice the key's length, plus 1 if the entry is a <em>link</em>, that is, a reference to another page of the
 *       collection.
 *   <li>The value's length.
 *   <li>The key.
 *   <li>The value. The value of a link is the number of the linked page, followed by the count of the entries that are
 *       stored under that page.
 * </ul>
 */
final class Node extends Input {
    static final byte[] NO_BYTES = {};
    static final byte[] EMPTY = {0};

    /** The offset of the first entry of a node. */
    static final int FIRST = 1;

    private static final int MAX_HEIGHT = 40;

    /** The offset of the current entry. The entry ends at {@link #position}. */
    int start = FIRST;

    /** The page to which the current entry links, or 0 if the entry is not a link. */
    long page;

    /** The number of entries that the current entry stands for, which is 1 unless the entry is a link. */
    long count;

    private int keyStart;
    private int valueStart;

    /** Creates a cursor before the first entry. */
    Node(byte[] bytes) {
        super(bytes, FIRST);
        if (bytes.length == 0 || bytes[0] < 0 || bytes[0] > MAX_HEIGHT) {
            throw damaged("a node has no valid height");
        }
    }

    int height() {
        return bytes[0];
    }

    /** Moves to the next entry. At the end of the node, returns false and makes the current range empty. */
    boolean next() {
        start = position;
        if (!hasMore()) {
            return false;
        }
        long keyField = number();
        long valueLength = number();
        keyStart = skip(keyField >>> 1);
        valueStart = skip(valueLength);
        page = 0;
        count = 1;
        if ((keyField & 1) != 0) {
            int end = position;
            position = valueStart;
            page = number();
            count = number();
            if (position != end || page == 0 || count == 0) {
                throw damaged("a link to a page is invalid");
            }
        } else if (height() > 0) {
            throw damaged("an inner node has an entry that is not a link");
        }
        return true;
    }

    /** Moves to the entry at an offset. */
    Node moveTo(int offset) {
        position = offset;
        if (!next()) {
            throw damaged("a node has fewer entries than its parent states");
        }
        return this;
    }

    /** Compares the key of the current entry with the given key. */
    int compareKey(byte[] key) {
        return Arrays.compareUnsigned(bytes, keyStart, valueStart, key, 0, key.length);
    }

    boolean hasKey(byte[] key) {
        return valueStart - keyStart == key.length && Arrays.equals(bytes, keyStart, valueStart, key, 0, key.length);
    }

    byte[] key() {
        return Arrays.copyOfRange(bytes, keyStart, valueStart);
    }

    byte[] value() {
        return Arrays.copyOfRange(bytes, valueStart, position);
    }

    Entry entry() {
        return new Entry(key(), value());
    }

    /** Returns a copy of the node in which the given encoded entries replace the current entry. */
    byte[] replace(byte[] entries) {
        return splice(bytes, start, position, entries);
    }

    static byte[] splice(byte[] node, int from, int to, byte[] entries) {
        byte[] changed = new byte[node.length - (to - from) + entries.length];
        System.arraycopy(node, 0, changed, 0, from);
        System.arraycopy(entries, 0, changed, from, entries.length);
        System.arraycopy(node, to, changed, from + entries.length, node.length - to);
        return changed;
    }

    /** Returns a node with the entries of two nodes that have the same height. */
    static byte[] merge(byte[] left, byte[] right) {
        return splice(right, 0, FIRST, left);
    }

    /** Returns a node of the given height that consists of the given encoded entries. */
    static byte[] of(int height, byte[] entries) {
        return splice(entries, 0, 0, new byte[] {(byte) height});
    }

    /** Returns the number of entries in a node and under its links. */
    static long total(byte[] node) {
        long total = 0;
        for (Node cursor = new Node(node); cursor.next(); ) {
            total += cursor.count;
        }
        return total;
    }

    /** Returns the numbers of the pages to which the entries of a node link. */
    static List<Long> links(byte[] node) {
        List<Long> numbers = new ArrayList<>();
        for (Node cursor = new Node(node); cursor.next(); ) {
            if (cursor.page != 0) {
                numbers.add(cursor.page);
            }
        }
        return numbers;
    }

    static byte[] encode(byte[] key, byte[] value) {
        return encodeEntry(2L * key.length, key, value);
    }

    static byte[] encodeLink(byte[] key, long page, long count) {
        byte[] value = new byte[Varints.sizeOf(page) + Varints.sizeOf(count)];
        Varints.put(value, Varints.put(value, 0, page), count);
        return encodeEntry(2L * key.length + 1, key, value);
    }

    private static byte[] encodeEntry(long keyField, byte[] key, byte[] value) {
        byte[] entry = new byte[Varints.sizeOf(keyField) + Varints.sizeOf(value.length) + key.length + value.length];
        int at = Varints.put(entry, Varints.put(entry, 0, keyField), value.length);
        System.arraycopy(key, 0, entry, at, key.length);
        System.arraycopy(value, 0, entry, at + key.length, value.length);
        return entry;
    }
}
