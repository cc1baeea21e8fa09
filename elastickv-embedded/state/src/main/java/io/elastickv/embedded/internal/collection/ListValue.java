package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * A list of byte strings, stored as a {@link CountedTree} that is addressed by position. Reading, replacing, inserting
 * and removing an element at any position take O(log n) time. Position 0 is the first element.
 */
public final class ListValue {

    /** The positions from {@code from} up to, but not including, {@code to}. */
    private record Run(long from, long to) {}

    /** The number of runs that {@link #remove} collects before it removes them, which bounds the method's memory. */
    private static final int MAX_RUNS = 1024;

    private final StoredCollection collection;
    private final CountedTree elements;

    private ListValue(StoredCollection collection) {
        this.collection = collection;
        this.elements = collection.tree(0);
    }

    /** Returns the list of a key, or null if the key does not exist. */
    public static @Nullable ListValue find(Keyspace keyspace, Bytes key) {
        StoredCollection collection = keyspace.find(key, ValueType.LIST);
        return collection == null ? null : new ListValue(collection);
    }

    /** Returns the list of a key, which is empty if the key does not exist. */
    public static ListValue findOrCreate(Keyspace keyspace, Bytes key) {
        return new ListValue(keyspace.findOrCreate(key, ValueType.LIST));
    }

    public long size() {
        return elements.size();
    }

    /** Returns the element at a position from 0 to {@code size() - 1}. */
    public byte[] get(long index) {
        return elements.at(index).value();
    }

    /** Replaces the element at a position from 0 to {@code size() - 1}. */
    public void set(long index, byte[] element) {
        elements.setAt(index, element);
    }

    /** Inserts an element at a position from 0 to {@code size()}. */
    public void insert(long index, byte[] element) {
        elements.insertAt(index, Node.NO_BYTES, element);
    }

    /** Adds an element after the last element if {@code last} is true, and otherwise before the first element. */
    public void push(byte[] element, boolean last) {
        insert(last ? size() : 0, element);
    }

    /** Removes and returns the last or the first element of a list that is not empty. */
    public byte[] pop(boolean last) {
        long index = last ? size() - 1 : 0;
        byte[] element = get(index);
        elements.removeRange(index, index + 1);
        return element;
    }

    /** Removes the elements from position {@code from} up to, but not including, position {@code to}. */
    public void removeRange(long from, long to) {
        if (from >= to) {
            return;
        }
        if (to - from == size()) {
            collection.clear();
        } else {
            elements.removeRange(from, to);
        }
    }

    /**
     * Removes up to {@code limit} occurrences of an element, and returns how many were removed. The search starts at
     * the last element if {@code reverse} is true.
     */
    public long remove(byte[] element, long limit, boolean reverse) {
        long found = 0;
        long index = reverse ? size() - 1 : 0;
        while (found < limit && index >= 0 && index < size()) {
            // The list must not change during a search, so adjacent matches are first collected as runs, highest first.
            Deque<Run> runs = new ArrayDeque<>();
            long foundBefore = found;
            for (Iterator<byte[]> rest = from(index, reverse);
                    found < limit && runs.size() < MAX_RUNS && rest.hasNext();
                    index += reverse ? -1 : 1) {
                if (Arrays.equals(rest.next(), element)) {
                    found++;
                    addMatch(runs, index, reverse);
                }
            }
            runs.forEach(run -> removeRange(run.from(), run.to()));
            if (!reverse) {
                index -= found - foundBefore;
            }
        }
        return found;
    }

    private static void addMatch(Deque<Run> runs, long index, boolean reverse) {
        if (reverse) {
            boolean adjacent = !runs.isEmpty() && runs.getLast().from() == index + 1;
            runs.addLast(new Run(index, adjacent ? runs.removeLast().to() : index + 1));
        } else {
            boolean adjacent = !runs.isEmpty() && runs.getFirst().to() == index;
            runs.addFirst(new Run(adjacent ? runs.removeFirst().from() : index, index + 1));
        }
    }

    /** Returns the elements from a position on, as described for {@link CountedTree#from}. */
    public Iterator<byte[]> from(long index, boolean reverse) {
        return new MappedIterator<>(elements.from(index, reverse), Entry::value);
    }
}
