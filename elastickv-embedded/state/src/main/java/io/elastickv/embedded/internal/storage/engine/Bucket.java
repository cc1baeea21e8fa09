package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.command.field.StoredValue;
import org.jspecify.annotations.Nullable;

/**
 * A hash table that holds the entries of some consecutive slots. A bucket stores expiry times but never checks whether
 * an entry has expired.
 *
 * <p>The bucket takes ownership of the arrays passed in. Callers must not modify the arrays that the bucket returns.
 *
 * <p>A bucket is thread-safe. After a shard split, both resulting shards can use the same bucket for different keys,
 * each shard from its own thread.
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

    /**
     * Returns an empty page for an ordered key index. The page is on the heap or off the heap, like this bucket's
     * entries. The caller must free the page.
     */
    Page newPage();

    /** Starts to shrink the table if deletions have left much of it unused. {@link #moveEntries} completes the work. */
    void compact();

    /** Returns whether entries are waiting to be moved into a resized table. Does not block. */
    boolean isResizing();

    /** Moves a few entries into a resized table. */
    void moveEntries();

    /**
     * Returns whether a thread is waiting for the bucket's lock. If so, background work pauses to let that thread
     * proceed.
     */
    boolean hasWaiters();

    /** Returns the reserved off-heap memory in bytes. Only part of that memory may be resident. */
    long offHeapBytes();

    /** Frees all entries. Afterwards, only the methods that do not access an entry may be called. Idempotent. */
    void close();
}
