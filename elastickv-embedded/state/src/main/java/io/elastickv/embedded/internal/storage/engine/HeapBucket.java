package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.heap.HeapBudget;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** A bucket on the heap. */
final class HeapBucket implements Bucket {

    /** The size of the hash map's node and table cell, the two wrapper objects, and the two array headers. */
    static final int ENTRY_OVERHEAD_BYTES = 136;

    /**
     * The maximum number of entries in a table that may be shrunk. Shrinking copies all entries to a smaller table, and
     * writers must wait during the copy.
     */
    private static final int MAX_COPIED_ENTRIES = 4096;

    /** The hash table is shrunk when the peak number of entries is this many times the current number of entries. */
    private static final int SHRINK_FACTOR = 8;

    /**
     * A key of the hash map. The hash function uses a larger multiplier than {@link Arrays#hashCode}, which often
     * collides for keys that are binary counters.
     *
     * <p>Keys are {@link Comparable}, so the hash map can keep colliding keys in a search tree. Lookups then stay fast
     * even if a client causes collisions on purpose.
     */
    private record HashedKey(byte[] bytes, int hash) implements Comparable<HashedKey> {

        static HashedKey of(byte[] bytes) {
            int hash = 1;
            for (byte next : bytes) {
                hash = hash * 0x01000193 + next;
            }
            return new HashedKey(bytes, hash);
        }

        @Override
        public int compareTo(HashedKey other) {
            return Arrays.compare(bytes, other.bytes);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof HashedKey that && Arrays.equals(bytes, that.bytes);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    private final StoredBytes.Account account = StoredBytes.HEAP.open();

    // Writers synchronize on this bucket. Readers do not lock.
    private volatile Map<HashedKey, StoredValue> entries = new ConcurrentHashMap<>();
    private int peakEntries;

    @Override
    public @Nullable StoredValue get(byte[] key) {
        return entries.get(HashedKey.of(key));
    }

    @Override
    public @Nullable EntryInfo describe(byte[] key) {
        return EntryInfo.of(get(key));
    }

    @Override
    public synchronized @Nullable EntryInfo put(byte[] key, byte[] value, long version, long expiresAtMillis) {
        HeapBudget.JVM.expectValuesOf(value.length);
        StoredValue old = entries.put(HashedKey.of(key), new StoredValue(value, version, expiresAtMillis));
        if (old == null) {
            account.add(bytesOf(key, value));
            peakEntries = Math.max(peakEntries, entries.size());
        } else {
            account.add((long) value.length - old.value().length);
        }
        return EntryInfo.of(old);
    }

    @Override
    public synchronized @Nullable EntryInfo setExpiry(byte[] key, long expiresAtMillis) {
        StoredValue old = get(key);
        return old == null ? null : put(key, old.value(), old.version(), expiresAtMillis);
    }

    @Override
    public synchronized @Nullable EntryInfo remove(byte[] key) {
        StoredValue old = entries.remove(HashedKey.of(key));
        if (old != null) {
            account.add(-bytesOf(key, old.value()));
        }
        return EntryInfo.of(old);
    }

    @Override
    public Page newPage() {
        return new HeapPage(account);
    }

    @Override
    public synchronized void compact() {
        int size = entries.size();
        if (size <= MAX_COPIED_ENTRIES && size < peakEntries / SHRINK_FACTOR) {
            entries = new ConcurrentHashMap<>(entries);
            peakEntries = size;
        }
    }

    @Override
    public boolean isResizing() {
        return false;
    }

    @Override
    public void moveEntries() {
        // A ConcurrentHashMap moves its entries itself.
    }

    @Override
    public boolean hasWaiters() {
        return false;
    }

    @Override
    public long offHeapBytes() {
        return 0;
    }

    @Override
    public synchronized void close() {
        entries = new ConcurrentHashMap<>();
        account.clear();
    }

    private static long bytesOf(byte[] key, byte[] value) {
        return (long) ENTRY_OVERHEAD_BYTES + key.length + value.length;
    }
}
