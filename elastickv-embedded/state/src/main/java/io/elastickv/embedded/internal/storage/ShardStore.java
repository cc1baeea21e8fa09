package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores the entries of one shard replica, ordered by slot and then by key. The replicated state machine accesses its
 * storage engine through this interface (ADR 0038).
 *
 * <p>Only the apply thread, which applies the committed log entries, modifies the store. Any number of threads may read
 * concurrently. The apply thread makes its changes to a slot in a batch, between {@link #beginWrite} and
 * {@link #endWrite}. Readers see either all changes of a batch or none.
 *
 * <p>The store keeps an expired entry until a command removes it. Unless a method says otherwise, the method treats an
 * expired entry like any other entry.
 *
 * <p>A read throws {@link SlotMovedException} if its slot has been handed to another store. A read throws
 * {@link StorageException} if the store is closed or has failed. A {@code StorageException} from a write is fatal for
 * the replica.
 */
public interface ShardStore extends AutoCloseable {

    /** Returned instead of an expiry time if the key does not exist. */
    long ABSENT = -1;

    /**
     * The memory use above which {@link #reviewIndexes} drops all indexes, before the node evicts keys or refuses
     * writes.
     */
    double DROP_INDEXES_ABOVE = 0.75;

    // ---- Writes. Only the apply thread may call these methods. ----

    /** Announces that the following changes belong to the log entry at {@code index}. */
    void beginCommand(long index);

    /** Sets the log time, which is the largest timestamp of all applied commands. The time must not decrease. */
    void advanceTime(long millis);

    /** Starts an atomic batch of changes to one slot. Batches cannot be nested. */
    void beginWrite(int slot);

    /** Ends the batch and makes all its changes visible to readers. */
    void endWrite(int slot);

    /** Runs {@code changes} as one batch. If they throw an exception, the batch stays open until {@link #fail}. */
    default void write(int slot, Runnable changes) {
        beginWrite(slot);
        changes.run();
        endWrite(slot);
    }

    /**
     * Inserts or replaces an entry, inside a batch. The store takes ownership of the arrays.
     *
     * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the entry never expires
     */
    void put(int slot, byte[] key, byte[] value, long version, long expiresAtMillis);

    /** Changes the expiry time of an entry, inside a batch. Does nothing if the key does not exist. */
    void setExpiry(int slot, byte[] key, long expiresAtMillis);

    /**
     * Removes an entry, inside a batch.
     *
     * @return the expiry time of the removed entry (0 if it had none), or {@link #ABSENT}
     */
    long remove(int slot, byte[] key);

    /**
     * Removes all keys of a slot that lie in an interval. Must be called inside a batch. The call does not visit each
     * entry: the keys disappear at once, and {@link #maintain} frees their memory later.
     */
    void removeRange(int slot, KeyInterval interval);

    /** Removes every entry. Must be called outside a batch. */
    void clear();

    /** Marks the store as failed after a command was only partly applied. Readers then get an exception. */
    void fail(Throwable cause);

    // ---- Changes of the slot range. Only the apply thread may call these methods, outside a batch. ----

    /**
     * Hands the slots from {@code slot} upwards to a new store, without copying their entries. Open snapshots are not
     * affected. The new store may have a different apply thread.
     *
     * @param slot a slot of this store other than its first slot
     */
    ShardStore split(int slot);

    /** Like {@link #split}, for slots that are no longer needed. The caller may only close the result. */
    default ShardStore discardFrom(int slot) {
        return split(slot);
    }

    /**
     * Hands all slots to a new store whose range extends to {@code newLast}, without copying their entries. This store
     * must not be used or closed afterwards.
     */
    ShardStore widen(int newLast);

    /** Returns an empty store with the same engine and log time as this store. */
    ShardStore newEmpty(int first, int last);

    /** Returns a loader that builds a store with the same engine from a checkpoint. May be called from any thread. */
    StoreLoader newLoader(int first, int last);

    // ---- Snapshots. Only the apply thread may call these methods, outside a batch. ----

    /**
     * Opens a consistent snapshot of all entries, which another thread can read while writes continue.
     *
     * @param bound the memory limit for old versions of entries; the snapshot fails if it needs more
     * @throws IllegalStateException if the previous snapshot is still open
     */
    StoreCapture beginCapture(CaptureBound bound);

    /** Like {@link #beginCapture}, but the parts may have a format that only this kind of store can use. */
    default StoreCapture beginCheckpoint(CaptureBound bound) {
        return beginCapture(bound);
    }

    /**
     * Like {@link #beginCapture}, for a backup. A store on {@link #disk} opens an independent snapshot, whose parts can
     * be rewound. Such a snapshot needs no memory, does not prevent other snapshots, and outlives the store.
     */
    default StoreCapture beginExport(CaptureBound bound) {
        return beginCapture(bound);
    }

    /** Returns whether a snapshot is open that prevents another snapshot. */
    boolean isCapturing();

    /** Makes the open snapshot fail, if there is one. */
    void endCapture(String why);

    // ---- Reads. Any thread may call these methods. ----

    /**
     * Runs the function {@code read} on a consistent view of one slot. Other threads never see a half-finished write
     * batch, but the apply thread sees the changes of its own open batch.
     *
     * <p>Writes to the slot may have to wait until {@code read} returns. The function must therefore do a bounded
     * amount of work, and must not access another slot.
     */
    <T extends @Nullable Object> T read(int slot, Function<SlotReader, T> read);

    /** Returns the entry of a key, or null if there is none. */
    default @Nullable StoredValue get(int slot, byte[] key) {
        return this.<@Nullable StoredValue>read(slot, reader -> reader.get(key));
    }

    /**
     * Returns the entry of a key, together with the store's log time as of this read. The log time is the largest
     * timestamp of all applied commands.
     */
    default Timed<StoredValue> getTimed(int slot, byte[] key) {
        return read(slot, reader -> new Timed<StoredValue>(reader.get(key), reader.logTimeMillis()));
    }

    /** Returns an entry's version, expiry time and value length, or null if there is no such key. */
    default @Nullable EntryInfo describe(int slot, byte[] key) {
        return this.<@Nullable EntryInfo>read(slot, reader -> reader.describe(key));
    }

    /** Returns the operations that keep disk access off the event loop, or null if all entries are in memory. */
    default @Nullable DiskAccess disk() {
        return null;
    }

    /** Returns the log time in milliseconds since 1970. */
    long logTimeMillis();

    /**
     * Returns the first slot, starting at {@code slot}, that may hold a key with the given prefix. If there is no such
     * slot, the result is greater than the store's last slot.
     *
     * <p>The store uses an index to skip slots that cannot hold a matching key. All keys of a map start with the same
     * prefix, and the index records which slots hold keys with that prefix. For example, if {@code prefix} starts with
     * the prefix of map A, this method skips every slot that holds no key of A. System keys are indexed in the same
     * way, with one prefix for each kind of key (see {@link ReservedKeys#groupLength}).
     */
    int nextSlot(int slot, byte[] prefix);

    /**
     * Returns the key prefixes of up to {@code limit} non-empty maps. The result consists of the first such prefixes
     * that sort after {@code after}.
     */
    List<byte[]> mapPrefixes(byte[] after, int limit);

    /**
     * Returns the first {@code limit} keys of an interval within one map, sorted across all slots. The result may
     * include keys that no longer exist or whose slots have moved.
     *
     * @return null if the store has no index for this map at present, so that the caller must merge the slots
     */
    default @Nullable List<byte[]> orderedKeys(KeyInterval interval, boolean reverse, int limit) {
        return null;
    }

    /** Returns up to {@code limit} keys with a prefix from a range of slots, ordered by slot and then by key. */
    default List<byte[]> keys(int first, int last, byte[] prefix, int limit) {
        KeyInterval interval = KeyInterval.withPrefix(prefix);
        List<byte[]> found = new ArrayList<>();
        int slot = nextSlot(first, prefix);
        while (slot <= last && found.size() < limit) {
            found.addAll(read(slot, reader -> reader.keys(interval, false, limit - found.size())));
            slot = nextSlot(slot + 1, prefix);
        }
        checkKept(last);
        return found;
    }

    /**
     * Throws an exception if any slot up to {@code last} has moved from this store to another store. A reader must call
     * this method after iterating with {@link #nextSlot}, because a slot that the iteration skipped as empty may in
     * fact have moved away. The apply thread needs no check, because that thread moves the slots itself.
     */
    void checkKept(int last);

    /**
     * Returns about {@code limit} keys in scan order, which is the order of slots and then of key hashes. Expired keys
     * and system keys are left out. A page may be short or empty before the end is reached.
     *
     * @param fromOrder the first position; see
     *     {@link io.elastickv.embedded.internal.command.field.ScanPosition#order()}
     * @param endOrder the position at which the scan ends, exclusive
     */
    default ScanResult scan(long fromOrder, long endOrder, int limit) {
        return scan(HiddenKeys.VISIBLE, fromOrder, endOrder, limit);
    }

    /** Like {@link #scan(long, long, int)}, but returns the keys of one of the spaces of {@link HiddenKeys}. */
    ScanResult scan(byte space, long fromOrder, long endOrder, int limit);

    /** Returns up to {@code limit} keys that have expired by {@code nowMillis}. Other keys are not visited. */
    List<byte[]> collectExpired(long nowMillis, int limit);

    /** Returns false if no entry has an expiry time. Does not block. */
    boolean mayHaveExpiries();

    // ---- Counters. Any thread may call these methods. ----

    /** Returns the number of entries, including system entries. */
    long size();

    /** Returns the number of entries in a range of slots, excluding system entries. */
    long countKeys(int first, int last);

    /**
     * Returns the number of entries of one map in a range of slots, excluding entries that have expired by
     * {@code nowMillis}. The method reads counters instead of visiting every entry. It visits only the expired keys
     * that are still stored, in order to subtract them.
     *
     * @param mapPrefix the result of {@link ReservedKeys#mapPrefix}, or the prefix of a space of hidden keys
     */
    long countMap(byte[] mapPrefix, int first, int last, long nowMillis);

    /**
     * Returns the total length of the keys and values in a range of slots. An entry removed by {@link #removeRange}
     * still counts until {@link #maintain} has freed the entry.
     */
    long dataBytes(int first, int last);

    /** Returns {@link #dataBytes(int, int)} for all slots, in constant time. */
    long dataBytes();

    /** Returns the approximate memory usage of the ordered indexes in bytes. */
    default long indexBytes() {
        return 0;
    }

    /** Returns the off-heap memory that is reserved for entries in bytes. Only part of that memory may be resident. */
    default long offHeapBytes() {
        return 0;
    }

    // ---- Upkeep. ----

    /**
     * Does a small step of background work, such as freeing removed entries or moving entries to a resized table. The
     * work never changes the result of a read. May be called from any thread that is allowed to block.
     *
     * @return false if there was nothing to do
     */
    default boolean maintain() {
        return false;
    }

    /** Returns whether {@link #maintain} may have work to do. Does not block. May be called from any thread. */
    default boolean needsMaintenance() {
        return false;
    }

    /** Looks for space that deleted entries have left unused, and schedules its release. Call it every few seconds. */
    void compact();

    /**
     * Decides which maps have an index for {@link #orderedKeys}, which {@link #maintain} then builds. Call this method
     * every few seconds.
     *
     * @param memoryUse the used fraction of the node's memory
     */
    default void reviewIndexes(double memoryUse) {}

    /**
     * Returns whether any map has an index, even an incomplete index. Does not block. May be called from any thread.
     */
    default boolean hasIndexes() {
        return false;
    }

    /** Frees all entries. No command may be applied afterwards. Idempotent. */
    @Override
    void close();
}
