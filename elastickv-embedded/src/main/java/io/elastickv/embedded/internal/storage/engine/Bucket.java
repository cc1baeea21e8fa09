package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.command.StoredValue;
import org.jspecify.annotations.Nullable;

/**
 * A hash table that holds the entries of some consecutive slots. A bucket stores expiry times but does not interpret
 * them. The bucket takes ownership of the arrays passed in, and callers must not modify the arrays that it returns.
 *
 * <p>Thread-safe. After a split, two shards with different apply threads can use the same bucket for different keys.
 */
public interface Bucket {

    /** Returns the entry of a key, or null if there is none. */
    @Nullable
    StoredValue get(byte[] key);

    /** Returns an entry's version, expiry time and value length, or null if there is no such key. */
    @Nullable
    EntryInfo describe(byte[] key);

    /** Inserts or replaces an entry. Returns a description of the replaced entry, or null if the key is new. */
    @Nullable
    EntryInfo put(byte[] key, byte[] value, long version, long expiresAtMillis);

    /**
     * Changes an entry's expiry time. Returns a description of the entry before the change, or null if it is absent.
     */
    @Nullable
    EntryInfo setExpiry(byte[] key, long expiresAtMillis);

    /** Removes an entry. Returns a description of the removed entry, or null if there was none. */
    @Nullable
    EntryInfo remove(byte[] key);

    /** Returns an empty index page in the same kind of memory as the entries. The caller must free the page. */
    Page newPage();

    /** Starts to shrink the table if deletions have left much of it unused. {@link #moveEntries} completes the work. */
    void compact();

    /** Returns whether entries are waiting to be moved into a resized table. Does not block. */
    boolean isResizing();

    /** Moves a few entries into a resized table. */
    void moveEntries();

    /** Returns whether a thread is waiting for the bucket's lock. Background work then pauses. */
    boolean hasWaiters();

    /** Returns the reserved off-heap memory in bytes. Only part of that memory may be resident. */
    long offHeapBytes();

    /** Frees all entries. Afterwards, only the methods that do not access an entry may be called. Idempotent. */
    void close();
}
