package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.field.RemovedRange;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.ScanResult;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.StoreLoader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a shard's store and observes all writes. Every write of the shard passes through the wrapper, so no command can
 * bypass it. The wrapper has four tasks:
 *
 * <ul>
 *   <li>While a merge copies slots from this shard, the wrapper records which keys change (ADR 0041).
 *   <li>While a merge copies slots to this shard, the wrapper keeps {@link #clear} from deleting the copied entries.
 *   <li>While transactions read from the replica, the wrapper feeds the {@link ChangeJournal}.
 *   <li>While a map has an index, the wrapper feeds the {@link MapChanges}.
 * </ul>
 */
final class TrackedStore implements ShardStore {

    private final ShardStore store;
    private final AtomicReference<@Nullable ChangedKeys> tracked = new AtomicReference<>();

    /** The receiver of the current batch's changes, or null if the batch's slot is not tracked. */
    private @Nullable ChangedKeys batchChanges;
    /**
     * The changes of the current batch. The changes are reported only after the batch has ended, when readers can see
     * the new values.
     */
    private final List<Consumer<ChangedKeys>> batch = new ArrayList<>();

    /** The slots that {@link #clear} empties, or null for all slots. */
    private @Nullable SlotRanges clearable;

    /** The journal that records all changes, or null if no transaction has read recently. */
    private @Nullable ChangeJournal journal;

    private MapChanges indexed = new MapChanges();

    private TrackedStore(ShardStore store) {
        this.store = store;
    }

    /** Wraps a store unless it is already wrapped. */
    public static TrackedStore of(ShardStore store) {
        return store instanceof TrackedStore wrapped ? wrapped : new TrackedStore(store);
    }

    /** Reports all later changes to {@code changes} instead of to an earlier receiver. Call on the apply thread. */
    public void track(ChangedKeys changes) {
        ChangedKeys before = tracked.getAndSet(changes);
        if (before != null) {
            before.drop();
        }
    }

    /** Stops reporting to {@code changes}. May be called from any thread. */
    public void untrack(ChangedKeys changes) {
        changes.drop();
        tracked.compareAndSet(changes, null);
    }

    /** Returns the journal that records the changes, or null if there is none. Call on the apply thread. */
    public @Nullable ChangeJournal journal() {
        return journal;
    }

    /** Records the changes of all later commands in a journal, until the journal is idle. Call on the apply thread. */
    public void recordIn(ChangeJournal newJournal) {
        journal = newJournal;
    }

    void noteIn(MapChanges changes) {
        indexed = changes;
    }

    /** Records that a transaction has locked a key for writing. */
    public void locked(byte[] key) {
        if (journal != null) {
            journal.locked(key);
        }
    }

    /** Limits {@link #clear} to some slots, or removes the limit if {@code slots} is null. */
    public void limitClear(@Nullable SlotRanges slots) {
        clearable = slots;
    }

    @Override
    public void beginWrite(int slot) {
        store.beginWrite(slot);
        ChangedKeys changes = tracked.get();
        if (changes != null && changes.first() <= slot && slot <= changes.last()) {
            batchChanges = changes;
        }
    }

    @Override
    public void endWrite(int slot) {
        store.endWrite(slot);
        indexed.endBatch();
        ChangedKeys changes = batchChanges;
        if (changes != null) {
            batch.forEach(change -> change.accept(changes));
            batch.clear();
            batchChanges = null;
        }
    }

    @Override
    public void put(int slot, byte[] key, byte[] value, long version, long expiresAtMillis) {
        store.put(slot, key, value, version, expiresAtMillis);
        changed(key, value.length);
        if (indexed.isActive()) {
            indexed.written(slot, key, value, expiresAtMillis);
        }
        if (journal != null) {
            journal.written(slot, key);
        }
    }

    @Override
    public void setExpiry(int slot, byte[] key, long expiresAtMillis) {
        store.setExpiry(slot, key, expiresAtMillis);
        if (indexed.isActive()) {
            indexed.note(key, new MapChanges.ExpirySet(slot, key, expiresAtMillis), 0);
        }
        if (journal != null) {
            journal.expiryChanged(slot, key);
        }
        EntryInfo entry = batchChanges == null ? null : store.describe(slot, key);
        if (entry != null) {
            changed(key, entry.valueLength());
        }
    }

    @Override
    public long remove(int slot, byte[] key) {
        long old = store.remove(slot, key);
        if (old != ABSENT) {
            changed(key, 0);
            if (indexed.isActive()) {
                indexed.note(key, new MapChanges.StaleKey(slot, key), 0);
            }
            if (journal != null) {
                journal.removed(slot, key);
            }
        }
        return old;
    }

    private void changed(byte[] key, int valueLength) {
        if (batchChanges != null) {
            batch.add(changes -> changes.add(key, valueLength));
        }
    }

    @Override
    public void removeRange(int slot, KeyInterval interval) {
        store.removeRange(slot, interval);
        indexed.removed(slot, interval);
        if (journal != null) {
            journal.removed(slot, interval);
        }
        if (batchChanges != null) {
            batch.add(changes -> changes.add(new RemovedRange(slot, interval.from(), interval.to())));
        }
    }

    @Override
    public void clear() {
        journal = null;
        SlotRanges slots = clearable;
        if (slots == null) {
            store.clear();
        } else {
            for (int slot = slots.first(); slot <= slots.last(); slot++) {
                if (store.read(slot, reader -> reader.count(KeyInterval.ALL)) > 0) {
                    store.beginWrite(slot);
                    store.removeRange(slot, KeyInterval.ALL);
                    store.endWrite(slot);
                }
            }
        }
        indexed.cleared();
        // If a merge is copying this store to another shard, the data sent so far is now obsolete. Stop reporting
        // changes to the merge, which makes it start over. Starting over is cheap because the store has just been
        // cleared, whereas continuing would mean sending a deletion for every slot.
        ChangedKeys changes = tracked.get();
        if (changes != null) {
            untrack(changes);
        }
    }

    @Override
    public void beginCommand(long index) {
        store.beginCommand(index);
        if (journal != null && !journal.beginCommand(index)) {
            journal = null;
        }
    }

    // ---- The remaining methods only delegate. ----

    @Override
    public void advanceTime(long millis) {
        store.advanceTime(millis);
    }

    @Override
    public void fail(Throwable cause) {
        store.fail(cause);
    }

    @Override
    public ShardStore split(int slot) {
        return store.split(slot);
    }

    @Override
    public ShardStore widen(int newLast) {
        return store.widen(newLast);
    }

    @Override
    public ShardStore newEmpty(int first, int last) {
        return store.newEmpty(first, last);
    }

    @Override
    public StoreLoader newLoader(int first, int last) {
        return store.newLoader(first, last);
    }

    @Override
    public StoreCapture beginCapture(CaptureBound bound) {
        return store.beginCapture(bound);
    }

    @Override
    public boolean isCapturing() {
        return store.isCapturing();
    }

    @Override
    public void endCapture(String why) {
        store.endCapture(why);
    }

    @Override
    public <T extends @Nullable Object> T read(int slot, Function<SlotReader, T> read) {
        return store.read(slot, read);
    }

    @Override
    public @Nullable StoredValue get(int slot, byte[] key) {
        return store.get(slot, key);
    }

    @Override
    public Timed<StoredValue> getTimed(int slot, byte[] key) {
        return store.getTimed(slot, key);
    }

    @Override
    public @Nullable EntryInfo describe(int slot, byte[] key) {
        return store.describe(slot, key);
    }

    @Override
    public @Nullable DiskAccess disk() {
        return store.disk();
    }

    @Override
    public ShardStore discardFrom(int slot) {
        return store.discardFrom(slot);
    }

    @Override
    public StoreCapture beginCheckpoint(CaptureBound bound) {
        return store.beginCheckpoint(bound);
    }

    @Override
    public StoreCapture beginExport(CaptureBound bound) {
        return store.beginExport(bound);
    }

    @Override
    public long logTimeMillis() {
        return store.logTimeMillis();
    }

    @Override
    public int nextSlot(int slot, byte[] prefix) {
        return store.nextSlot(slot, prefix);
    }

    @Override
    public List<byte[]> mapPrefixes(byte[] after, int limit) {
        return store.mapPrefixes(after, limit);
    }

    @Override
    public void checkKept(int last) {
        store.checkKept(last);
    }

    @Override
    public ScanResult scan(byte space, long fromOrder, long endOrder, int limit) {
        return store.scan(space, fromOrder, endOrder, limit);
    }

    @Override
    public List<byte[]> collectExpired(long nowMillis, int limit) {
        return store.collectExpired(nowMillis, limit);
    }

    @Override
    public boolean mayHaveExpiries() {
        return store.mayHaveExpiries();
    }

    @Override
    public @Nullable List<byte[]> orderedKeys(KeyInterval interval, boolean reverse, int limit) {
        return store.orderedKeys(interval, reverse, limit);
    }

    @Override
    public long size() {
        return store.size();
    }

    @Override
    public long countKeys(int first, int last) {
        return store.countKeys(first, last);
    }

    @Override
    public long countMap(byte[] mapPrefix, int first, int last, long nowMillis) {
        return store.countMap(mapPrefix, first, last, nowMillis);
    }

    @Override
    public long dataBytes(int first, int last) {
        return store.dataBytes(first, last);
    }

    @Override
    public long dataBytes() {
        return store.dataBytes();
    }

    @Override
    public long indexBytes() {
        return store.indexBytes();
    }

    @Override
    public long offHeapBytes() {
        return store.offHeapBytes();
    }

    @Override
    public boolean maintain() {
        return store.maintain();
    }

    @Override
    public boolean needsMaintenance() {
        return store.needsMaintenance();
    }

    @Override
    public boolean hasIndexes() {
        return store.hasIndexes();
    }

    @Override
    public void reviewIndexes(double memoryUse) {
        store.reviewIndexes(memoryUse);
    }

    @Override
    public void compact() {
        store.compact();
    }

    @Override
    public void close() {
        store.close();
    }
}
