package io.elastickv.embedded.internal.storage.engine;

import java.util.Objects;

/**
 * A resizable block of memory that holds one leaf of an ordered index. Callers work on a copy of the page in a byte
 * array, so a mistake in the index code cannot access memory outside the page. Not thread-safe.
 */
public abstract class Page {

    /** Capacities are multiples of this size, so that a growing page is not reallocated for every key. */
    private static final int CAPACITY_STEP = 64;

    private final StoredBytes.Account account;
    private int length;
    private int capacity;

    Page(StoredBytes.Account account) {
        this.account = account;
    }

    /** Returns an empty page on the heap that does not count as stored data and need not be freed. */
    public static Page temporary() {
        return new HeapPage(new StoredBytes.Account());
    }

    /** Returns an empty page on the heap whose memory counts in the given account. */
    public static Page onHeap(StoredBytes.Account account) {
        return new HeapPage(account);
    }

    /** Returns the number of bytes in the page. */
    public final int length() {
        return length;
    }

    /** Returns the number of bytes that are allocated for the page. */
    public final int capacity() {
        return capacity;
    }

    /** Copies the page to the start of {@code target}. */
    public final void copyTo(byte[] target) {
        if (length > target.length) {
            throw new IndexOutOfBoundsException("a page of " + length + " bytes does not fit into " + target.length);
        }
        if (length > 0) {
            read(target, length);
        }
    }

    /**
     * Replaces the contents of the page with the first {@code newLength} bytes of {@code source}.
     *
     * @param unchanged the number of leading bytes that are the same as before and need not be copied
     */
    public final void set(byte[] source, int unchanged, int newLength) {
        Objects.checkFromToIndex(unchanged, newLength, source.length);
        int from = unchanged;
        int wanted = (newLength + newLength / 16 + CAPACITY_STEP - 1) / CAPACITY_STEP * CAPACITY_STEP;
        if (newLength > capacity || wanted < capacity - capacity / 4) {
            resize(wanted);
            from = 0;
        }
        length = newLength;
        if (from < newLength) {
            write(source, from, newLength - from);
        }
    }

    /** Releases the page's memory. The page is empty afterwards. Idempotent. */
    public final void free() {
        resize(0);
        length = 0;
    }

    private void resize(int newCapacity) {
        reallocate(capacity, newCapacity);
        account.add((long) newCapacity - capacity);
        capacity = newCapacity;
    }

    /** Replaces the page's memory without keeping its contents. A capacity of 0 means no memory. */
    abstract void reallocate(int oldCapacity, int newCapacity);

    abstract void read(byte[] target, int count);

    /** Copies {@code count} bytes at {@code offset} in {@code source} to the same offset in the page. */
    abstract void write(byte[] source, int offset, int count);
}
