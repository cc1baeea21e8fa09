package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.storage.engine.Page;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one slot. The values are stored in a bucket (a hash table), and the keys are also stored in ordered
 * indexes. Callers must hold the slot's read lock for reads, and the slot's write lock for changes.
 *
 * <p>A key exists only if the slot's key-ordered tree contains the key. A large range delete removes keys only from
 * that tree. The deleted entries stay in the bucket and in the other indexes, and are called <em>dead entries</em>.
 * Reads ignore dead entries, and {@link #sweep} later removes them in the background.
 */
final class Slot implements SlotReader, KeyTree.Pages {

    /** One background step removes at most this many entries or bytes, which takes about 0.2 ms. */
    private static final int SWEPT_KEYS = 64;

    private static final int SWEPT_BYTES = 1 << 20;

    final int number;
    final SharedBucket shared;
    final SlotLock lock = new SlotLock();

    private final Bucket bucket;
    private final KeyTree keys = new KeyTree(this);
    private final ScanIndex scanIndex = new ScanIndex(keys, this);
    private @Nullable ExpiryIndex expiries;

    /**
     * The keys that range deletes have removed, but whose entries {@link #sweep} has not freed yet. Null if there are
     * no such keys.
     */
    private @Nullable ArrayDeque<KeyTree> deadKeys;

    private SlotTable table;
    private long changeCount;
    private long systemKeys;
    private long dataBytes;
    private long indexBytes;
    private boolean discarded;
    private boolean freed;

    Slot(int number, SharedBucket shared, SlotTable table) {
        this.number = number;
        this.shared = shared;
        this.bucket = shared.bucket;
        this.table = table;
    }

    // ---- Reads ----

    @Override
    public long logTimeMillis() {
        return table.logTimeMillis.getAcquire();
    }

    @Override
    public long changeCount() {
        return changeCount;
    }

    @Override
    public @Nullable StoredValue get(byte[] key) {
        return mayBeLive(key) ? bucket.get(key) : null;
    }

    @Override
    public @Nullable EntryInfo describe(byte[] key) {
        return mayBeLive(key) ? bucket.describe(key) : null;
    }

    /**
     * Returns the entry of a key, even if a range delete has removed the key and the entry is only waiting to be freed.
     */
    @Nullable
    StoredValue getEvenIfDead(byte[] key) {
        return bucket.get(key);
    }

    /**
     * Returns false if the key is known not to exist, and true if the caller must look the key up in the hash table.
     * The check must come before the lookup. A range delete removes its entries from the hash table only later, so a
     * lookup alone could find a deleted key.
     */
    boolean mayBeLive(byte[] key) {
        return deadKeys == null || keys.contains(key);
    }

    @Override
    public List<byte[]> keys(KeyInterval interval, boolean reverse, int limit) {
        return keys.keys(interval, reverse, limit);
    }

    @Override
    public long count(KeyInterval interval) {
        return keys.count(interval);
    }

    @Override
    public long countExpired(KeyInterval interval, long nowMillis) {
        long[] count = {0};
        if (expiries != null && mayHaveExpired(nowMillis)) {
            expiries.forEachExpired(nowMillis, 0, key -> {
                count[0] += interval.contains(key) && mayBeLive(key) ? 1 : 0;
                return true;
            });
        }
        return count[0];
    }

    @Override
    public List<KeyInterval> intervalsOf(byte space) {
        return SpaceIntervals.of(this, space, hasLookalikes());
    }

    /** Returns whether an application's key has the prefix of system keys, which is allowed but very rare. */
    private boolean hasLookalikes() {
        return keys.count(ReservedKeys.SYSTEM_KEYS) != systemKeys;
    }

    @Override
    public boolean mayHaveExpired(long nowMillis) {
        return expiries != null && expiries.earliestMillis() <= nowMillis;
    }

    /**
     * Examines up to {@code limit} keys that have expired by {@code nowMillis}, and adds them to a list. Keys that a
     * range delete has already removed are not added.
     *
     * @param skip the number of expired keys that earlier calls have examined
     * @return the number of examined keys
     */
    int collectExpired(long nowMillis, long skip, int limit, List<byte[]> into) {
        int[] examined = {0};
        if (expiries != null) {
            expiries.forEachExpired(nowMillis, skip, key -> {
                if (mayBeLive(key)) {
                    into.add(key);
                }
                return ++examined[0] < limit;
            });
        }
        return examined[0];
    }

    /**
     * See {@link ScanIndex#slice}. The result may include keys that a range delete has removed but that are not freed
     * yet.
     */
    ScanIndex.Slice scan(byte space, int fromHash, int endHash, int limit) {
        return scanIndex.slice(space, fromHash, endHash, limit);
    }

    /** Returns the number of entries, including system entries. The apply thread may call this without the lock. */
    long size() {
        return keys.size();
    }

    /** Returns the number of entries, excluding system entries. */
    long applicationKeys() {
        return keys.size() - systemKeys;
    }

    long dataBytes() {
        return dataBytes;
    }

    boolean hasDeadEntries() {
        return deadKeys != null;
    }

    boolean belongsTo(SlotTable candidate) {
        return table == candidate;
    }

    /** Returns whether {@link #free} has been called, after which the slot must not be read. */
    boolean isDiscarded() {
        return discarded;
    }

    // ---- Writes ----

    /** Inserts or replaces an entry, and returns whether the key is new. */
    boolean put(byte[] key, byte[] value, long version, long expiresAtMillis) {
        changeCount++;
        EntryInfo old = bucket.put(key, value, version, expiresAtMillis);
        boolean added = (old == null || deadKeys != null) && keys.add(key);
        if (added) {
            scanIndex.added(key);
            countKeys(1, ReservedKeys.isSystem(key) ? 1 : 0);
            byte[] group = GroupCounts.prefixOf(key);
            if (group != null) {
                table.groups.add(group, number);
            }
        }
        countBytes(old == null ? (long) key.length + value.length : (long) value.length - old.valueLength());
        changeExpiry(key, old == null ? 0 : old.expiresAtMillis(), expiresAtMillis);
        return added;
    }

    /** Changes an entry's expiry time, and returns whether the key exists. */
    boolean setExpiry(byte[] key, long expiresAtMillis) {
        changeCount++;
        EntryInfo old = mayBeLive(key) ? bucket.setExpiry(key, expiresAtMillis) : null;
        if (old != null) {
            changeExpiry(key, old.expiresAtMillis(), expiresAtMillis);
        }
        return old != null;
    }

    /** Removes an entry and returns its description, or returns null if there is no such key. */
    @Nullable
    EntryInfo remove(byte[] key) {
        if (!keys.remove(key)) {
            return null;
        }
        changeCount++;
        countKeys(-1, ReservedKeys.isSystem(key) ? -1 : 0);
        byte[] group = GroupCounts.prefixOf(key);
        if (group != null) {
            table.groups.remove(group, number, 1, keys);
        }
        return removeEntry(key);
    }

    /**
     * Deletes the keys of an interval, but leaves their entries for {@link #sweep} to free later. Returns a tree of the
     * deleted keys, which this slot still owns.
     */
    KeyTree cut(KeyInterval interval) {
        changeCount++;
        boolean lookalikes = hasLookalikes();
        KeyTree removed = keys.cut(interval);
        countKeys(-removed.size(), 0);
        // Subtract the deleted keys from the counters of maps and system keys. All keys of one map are adjacent, so one
        // loop iteration handles a whole map.
        for (byte[] reserved : ReservedKeys.prefixes()) {
            KeyInterval candidates = KeyInterval.withPrefix(reserved);
            long end = removed.rank(candidates.to());
            for (long rank = removed.rank(candidates.from()); rank < end; ) {
                rank += subtractGroupAt(removed, rank, lookalikes);
            }
        }
        if (deadKeys == null) {
            deadKeys = new ArrayDeque<>(1);
        }
        deadKeys.add(removed);
        table.deadEntriesChanged(this);
        return removed;
    }

    /**
     * Updates the key counters for some of the keys of a range delete, and returns the number of keys that were
     * handled.
     *
     * <p>The store has a key counter for each group of keys, where a group is one map or one kind of system key. This
     * method takes the key at index {@code rank} of {@code removed}, the sorted tree of the deleted keys, and lowers
     * the counter of that key's group. The keys of a group share a prefix and are adjacent in the tree, so one call
     * normally handles all deleted keys of the group.
     *
     * <p>{@code lookalikes} is true if the slot has application keys that happen to start with the same prefix as
     * system keys. Counting the deleted system keys by their prefix could then include application keys. In that case,
     * each call checks only one key with that prefix, and lowers the counter of system keys only if the key really is a
     * system key.
     */
    private long subtractGroupAt(KeyTree removed, long rank, boolean lookalikes) {
        byte[] key = removed.slice(rank, rank + 1).get(0);
        byte[] group = GroupCounts.prefixOf(key);
        boolean wholeGroup = group != null && (ReservedKeys.isOfMap(key) || !lookalikes);
        long count = group != null && wholeGroup ? removed.count(KeyInterval.withPrefix(group)) : 1;
        countKeys(0, ReservedKeys.isSystem(key) ? -count : 0);
        if (group != null) {
            table.groups.remove(group, number, count, keys);
        }
        return count;
    }

    /** Removes an entry from the bucket, the scan index and the expiry index. Does not change the key-ordered tree. */
    private @Nullable EntryInfo removeEntry(byte[] key) {
        EntryInfo old = bucket.remove(key);
        if (old != null) {
            scanIndex.removed(key);
            countBytes(-((long) key.length + old.valueLength()));
            changeExpiry(key, old.expiresAtMillis(), 0);
        }
        return old;
    }

    private void changeExpiry(byte[] key, long oldMillis, long newMillis) {
        if (oldMillis != newMillis) {
            if (expiries == null) {
                expiries = new ExpiryIndex(this);
            }
            expiries.change(key, oldMillis, newMillis);
            table.setEarliestExpiry(number, expiries.earliestMillis());
        }
    }

    private void countKeys(long all, long system) {
        table.keys.addAndGet(all);
        table.applicationKeys.addAndGet(all - system);
        systemKeys += system;
    }

    private void countBytes(long change) {
        if (change != 0) {
            dataBytes += change;
            table.dataBytes.addAndGet(change);
        }
    }

    @Override
    public Page newPage() {
        return bucket.newPage();
    }

    @Override
    public void resized(long bytes) {
        indexBytes += bytes;
        table.indexBytes.addAndGet(bytes);
    }

    /**
     * Moves this slot to another table, and moves the slot's key and byte counts to that table's totals. The caller
     * must move the slot's {@link GroupCounts} separately.
     */
    void moveTo(SlotTable target) {
        addTotals(-1);
        table.set(number, null);
        table.setEarliestExpiry(number, ExpiryIndex.NEVER);
        table = target;
        addTotals(1);
        table.set(number, this);
        table.setEarliestExpiry(number, expiries == null ? ExpiryIndex.NEVER : expiries.earliestMillis());
    }

    private void addTotals(int sign) {
        table.keys.addAndGet(sign * keys.size());
        table.applicationKeys.addAndGet(sign * applicationKeys());
        table.dataBytes.addAndGet(sign * dataBytes);
        table.indexBytes.addAndGet(sign * indexBytes);
    }

    // ---- Background work ----

    /** Removes a few dead entries. */
    void sweep() {
        if (deadKeys == null) {
            return;
        }
        KeyTree dead = deadKeys.getFirst();
        long bytesBefore = dataBytes;
        for (byte[] key : dead.slice(0, SWEPT_KEYS)) {
            // A later write may have created the key again.
            if (!keys.contains(key)) {
                removeEntry(key);
            }
            dead.remove(key);
            if (bytesBefore - dataBytes >= SWEPT_BYTES) {
                break;
            }
        }
        if (dead.isEmpty()) {
            deadKeys.removeFirst();
            deadKeys = deadKeys.isEmpty() ? null : deadKeys;
            if (deadKeys == null && !discarded) {
                table.deadEntriesChanged(this);
            }
        }
    }

    /**
     * Frees some of the memory of this discarded slot, and must be called repeatedly until it returns true. Before the
     * first call, the store must report the slot as unused with {@link SharedBucket#retireMember}.
     *
     * <p>Several slots can share one hash table. While another slot still uses the table, each call removes a few of
     * this slot's entries. If no slot uses the table, the entries are left in place, because closing the table frees
     * them all at once.
     *
     * @return whether the slot is completely freed
     */
    boolean free() {
        if (!discarded) {
            discarded = true;
            scanIndex.clear();
            deadKeys = deadKeys == null ? new ArrayDeque<>(1) : deadKeys;
            deadKeys.add(keys.cut(KeyInterval.ALL));
        }
        if (deadKeys != null && shared.isInUse()) {
            sweep();
            return false;
        }
        if (!freed) {
            freed = true;
            if (deadKeys != null) {
                deadKeys.forEach(KeyTree::clear);
                deadKeys = null;
            }
            if (expiries != null) {
                expiries.clear();
            }
            shared.leave(number);
        }
        return true;
    }
}
