package io.elastickv.benchmarks;

import java.util.List;

/** A candidate for the index that keeps the keys of each slot in order. Used by one thread. */
public interface OrderedIndex {

    /** Adds a key to a slot. */
    void add(int slot, byte[] key);

    /** Returns the first {@code limit} keys of a slot that are not less than {@code from}. */
    List<byte[]> keys(int slot, byte[] from, int limit);

    /** Returns the number of keys in a slot that are not less than {@code from}. */
    long count(int slot, byte[] from);

    /** Moves any changes that are buffered on the heap to their final place. */
    default void flush() {}
}
