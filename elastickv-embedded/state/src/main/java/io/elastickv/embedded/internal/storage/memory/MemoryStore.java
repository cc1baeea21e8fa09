package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.ScanResult;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotMovedException;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.StoreLoader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** A store that keeps all entries in memory, either in Chronicle Map or on the heap. */
public final class MemoryStore implements ShardStore {

    /** A range delete of up to this many keys removes each key immediately, so that no background cleanup is needed. */
    private static final int SMALL_RANGE_KEYS = 32;

    private final StoreLayout layout;
    private final ToIntFunction<byte[]> slotOf;
    private final int firstSlot;
    private final AtomicLong logTimeMillis = new AtomicLong();
    private final OpenCaptures captures = new OpenCaptures();
    private final ExpirySearch expirySearch = new ExpirySearch(this);
    private final RangeCounter counter = new RangeCounter(this);
    private final MapOrders orders;
    private final StoreUpkeep upkeep = new StoreUpkeep(captures::needs);

    /**
     * For each bucket, the log index of the last command that changed the bucket. A checkpoint uses this index to
     * detect unchanged buckets, whose files the checkpoint can reuse.
     */
    private final AtomicLongArray lastChanges;

    /** Incremented at the beginning and at the end of each batch, so the count is odd during a batch. */
    private final AtomicLong batchCount = new AtomicLong();

    private volatile SlotTable table;

    /** The last slot that this store still has. Less than {@link #firstSlot} if all slots have been handed over. */
    private volatile int lastSlot;

    private volatile @Nullable Throwable failure;
    private volatile boolean closed;

    // Used by the apply thread only.
    private long commandIndex;
    private @Nullable Slot batchSlot;

    /**
     * Creates an empty store for the slots from {@code firstSlot} to {@code lastSlot}, both inclusive.
     *
     * @param slotOf returns the slot of a key
     */
    public MemoryStore(
            StorageKind engine, StorageOptions options, int firstSlot, int lastSlot, ToIntFunction<byte[]> slotOf) {
        if (firstSlot < 0 || firstSlot > lastSlot) {
            throw new IllegalArgumentException("invalid slot range " + firstSlot + "-" + lastSlot);
        }
        this.layout = new StoreLayout(engine, options);
        this.slotOf = slotOf;
        this.orders = new MapOrders(this, layout);
        this.firstSlot = firstSlot;
        this.lastSlot = lastSlot;
        this.lastChanges = new AtomicLongArray(layout.bucketOf(lastSlot) - layout.bucketOf(firstSlot) + 1);
        this.table = new SlotTable(firstSlot, lastSlot, logTimeMillis, new GroupCounts());
    }

    // ---- Writes ----

    @Override
    public void beginCommand(long index) {
        commandIndex = index;
        captures.forgetFinished();
    }

    @Override
    public void advanceTime(long millis) {
        logTimeMillis.setRelease(millis);
    }

    @Override
    public void beginWrite(int slot) {
        if (batchSlot != null) {
            throw new IllegalStateException(
                    "cannot write slot " + slot + " inside a batch of slot " + batchSlot.number);
        }
        Slot target = slotForWriting(slot, null);
        target.lock.lockForWriting();
        batchCount.setRelease(batchCount.getPlain() + 1);
        batchSlot = target;
    }

    @Override
    public void endWrite(int slot) {
        Slot target = batch(slot);
        if (failure == null) { // After a failure, nothing may prevent the release of the lock.
            orders.endBatch(target);
        }
        batchSlot = null;
        batchCount.setRelease(batchCount.getPlain() + 1);
        target.lock.unlockAfterWriting();
    }

    private Slot batch(int slot) {
        if (batchSlot == null || batchSlot.number != slot) {
            throw new IllegalStateException("no batch of slot " + slot + " is open");
        }
        return batchSlot;
    }

    @Override
    public void put(int slot, byte[] key, byte[] value, long version, long expiresAtMillis) {
        Slot target = batch(slot);
        captures.beforeChange(target, key);
        if (target.put(key, value, version, expiresAtMillis)) {
            orders.added(key);
        }
        setLastChange(slot, commandIndex);
    }

    @Override
    public void setExpiry(int slot, byte[] key, long expiresAtMillis) {
        Slot target = batch(slot);
        captures.beforeChange(target, key);
        if (target.setExpiry(key, expiresAtMillis)) {
            setLastChange(slot, commandIndex);
        }
    }

    @Override
    public long remove(int slot, byte[] key) {
        Slot target = batch(slot);
        captures.beforeChange(target, key);
        EntryInfo old = target.remove(key);
        if (old == null) {
            return ABSENT;
        }
        orders.removed(key);
        setLastChange(slot, commandIndex);
        return old.expiresAtMillis();
    }

    @Override
    public void removeRange(int slot, KeyInterval interval) {
        Slot target = batch(slot);
        if (target.count(interval) <= SMALL_RANGE_KEYS) {
            target.keys(interval, false, SMALL_RANGE_KEYS).forEach(key -> remove(slot, key));
            return;
        }
        if (!target.hasDeadEntries()) {
            upkeep.sweepLater(target);
        }
        orders.drop(interval);
        captures.rangeDeleted(target, target.cut(interval));
        setLastChange(slot, commandIndex);
    }

    @Override
    public void clear() {
        SlotTable old = table;
        table = new SlotTable(firstSlot, lastSlot, logTimeMillis, new GroupCounts());
        old.forEach(firstSlot, lastSlot, upkeep::discard);
        old.groups.release();
        orders.drop(KeyInterval.ALL);
    }

    @Override
    public void fail(Throwable cause) {
        failure = cause;
        if (batchSlot != null) {
            endWrite(batchSlot.number);
        }
    }

    /**
     * Returns a slot, and creates it if necessary.
     *
     * @param expected the checkpoint file that is being loaded into the slot's bucket, or null
     */
    Slot slotForWriting(int number, @Nullable CheckpointFile expected) {
        Slot slot = table.get(number);
        return slot != null ? slot : createSlot(number, expected);
    }

    /** Synchronized because several threads create slots while a checkpoint is loading. */
    private synchronized Slot createSlot(int number, @Nullable CheckpointFile expected) {
        checkKept(number);
        Slot slot = table.get(number);
        if (slot == null) {
            SharedBucket bucket = upkeep.joinBucket(layout.bucketStart(number), number);
            if (bucket == null) {
                bucket = new SharedBucket(layout.newBucket(expected), layout.bucketStart(number), number);
                upkeep.add(bucket);
            }
            slot = new Slot(number, bucket, table);
            table.set(number, slot);
        }
        return slot;
    }

    SlotTable table() {
        return table;
    }

    int firstSlot() {
        return firstSlot;
    }

    int lastSlot() {
        return lastSlot;
    }

    void setLastChange(int slot, long index) {
        lastChanges.setRelease(layout.bucketOf(slot) - layout.bucketOf(firstSlot), index);
    }

    private long lastChange(int slot) {
        return lastChanges.get(layout.bucketOf(slot) - layout.bucketOf(firstSlot));
    }

    // ---- Changes of the slot range ----

    @Override
    public ShardStore split(int slot) {
        if (slot <= firstSlot || slot > lastSlot) {
            throw new IllegalArgumentException(
                    "cannot split slots " + firstSlot + "-" + lastSlot + " before slot " + slot);
        }
        MemoryStore right = handOver(slot, lastSlot);
        orders.drop(KeyInterval.ALL);
        captures.shareWith(right.captures);
        if (layout.bucketStart(slot) != slot) {
            setLastChange(slot, commandIndex);
            right.setLastChange(slot, commandIndex);
        }
        return right;
    }

    @Override
    public ShardStore widen(int newLast) {
        orders.close();
        MemoryStore wider = handOver(firstSlot, newLast);
        captures.moveTo(wider.captures);
        upkeep.moveDiscardedTo(wider.upkeep);
        return wider;
    }

    /** Moves the slots from {@code first} upwards to a new store whose range ends at {@code newLast}. */
    private MemoryStore handOver(int first, int newLast) {
        int last = lastSlot;
        counter.beginHandOver();
        lastSlot = first - 1;
        MemoryStore target = newEmpty(first, newLast);
        target.commandIndex = commandIndex;
        if (first == firstSlot) {
            target.table = new SlotTable(first, newLast, target.logTimeMillis, table.groups);
        }
        table.forEach(first, last, slot -> target.adopt(slot, lastChange(slot.number)));
        if (first > firstSlot) {
            table.groups.moveTo(target.table.groups, first, (prefix, slot) -> target.countPrefix(slot, prefix));
        }
        upkeep.forgetBucketsAfter(lastSlot);
        counter.endHandOver();
        return target;
    }

    private void adopt(Slot slot, long lastChange) {
        slot.lock.lockForWriting();
        try {
            slot.moveTo(table);
            if (slot.hasDeadEntries()) {
                upkeep.sweepLater(slot);
            }
        } finally {
            slot.lock.unlockAfterWriting();
        }
        Slot previous = slot.number == firstSlot ? null : table.get(slot.number - 1);
        if (previous == null || previous.shared != slot.shared) {
            upkeep.add(slot.shared);
            setLastChange(slot.number, lastChange);
        }
    }

    private long countPrefix(int slot, byte[] prefix) {
        return read(slot, reader -> reader.count(KeyInterval.withPrefix(prefix)));
    }

    @Override
    public MemoryStore newEmpty(int first, int last) {
        MemoryStore empty = new MemoryStore(layout.engine(), layout.options(), first, last, slotOf);
        empty.advanceTime(logTimeMillis());
        return empty;
    }

    @Override
    public StoreLoader newLoader(int first, int last) {
        return new MemoryLoader(newEmpty(first, last), layout, new SlotSpan(first, last), slotOf);
    }

    // ---- Snapshots ----

    @Override
    public StoreCapture beginCapture(CaptureBound bound) {
        if (isCapturing()) {
            throw new IllegalStateException("another capture is still in progress");
        }
        MemoryCapture capture =
                new MemoryCapture(layout, table, new SlotSpan(firstSlot, lastSlot), this::lastChange, bound);
        captures.begin(capture);
        return capture;
    }

    @Override
    public boolean isCapturing() {
        return captures.hasOwn();
    }

    @Override
    public void endCapture(String why) {
        captures.failOwn(why);
    }

    // ---- Reads ----

    @Override
    public <T extends @Nullable Object> T read(int slot, Function<SlotReader, T> read) {
        while (true) {
            long time = logTimeMillis();
            Slot source = tableWith(slot).get(slot);
            if (source == null) {
                checkKept(slot);
                return read.apply(new EmptySlot(time));
            }
            source.lock.lockForReading();
            try {
                checkKept(slot);
                // If the store was cleared in the meantime, the next attempt finds the new slot.
                if (!source.isDiscarded()) {
                    return read.apply(source);
                }
            } finally {
                source.lock.unlockAfterReading();
            }
        }
    }

    /**
     * Reads a key directly from the slot's bucket, without taking the slot's lock. This shortcut is faster because the
     * slot object and its lock are rarely in the processor's cache. If the read overlapped with a write batch or with
     * {@link #clear}, the method reads again under the lock.
     */
    @Override
    public Timed<StoredValue> getTimed(int slot, byte[] key) {
        long batches = batchCount.getAcquire();
        SlotTable source = tableWith(slot);
        Bucket bucket = batches % 2 == 0 ? source.liveBucket(slot) : null;
        if (bucket != null) {
            Timed<StoredValue> found = new Timed<>(bucket.get(key), logTimeMillis());
            checkKept(slot);
            if (batchCount.getAcquire() == batches && table == source) {
                return found;
            }
        }
        return ShardStore.super.getTimed(slot, key);
    }

    /**
     * Returns the current slot table, or throws an exception if this store no longer owns the slot.
     *
     * <p>This method must read the field {@code table} first, and only then check that the store owns the slot. In the
     * opposite order, a shard split could take the slot away just after the check. {@link #clear} could then install a
     * new table for the remaining slots, and this method would return a table that lacks the slot.
     */
    private SlotTable tableWith(int slot) {
        SlotTable current = table;
        checkKept(slot);
        return current;
    }

    @Override
    public long logTimeMillis() {
        return logTimeMillis.getAcquire();
    }

    @Override
    public int nextSlot(int slot, byte[] prefix) {
        int length = ReservedKeys.groupLength(prefix);
        // Every write looks for eviction marks with a complete group prefix, so that case must not copy the prefix.
        return length == 0
                ? table.next(slot)
                : table.groups.nextSlot(length == prefix.length ? prefix : Arrays.copyOf(prefix, length), slot);
    }

    @Override
    public List<byte[]> mapPrefixes(byte[] after, int limit) {
        return table.groups.mapPrefixes(after, limit);
    }

    @Override
    public void checkKept(int last) {
        if (failure != null) {
            throw new StorageException("the replica failed while applying a command", failure);
        }
        if (closed) {
            throw new StorageException("the replica's storage is closed");
        }
        if (last > lastSlot) {
            throw new SlotMovedException(last);
        }
    }

    @Override
    public ScanResult scan(byte space, long fromOrder, long endOrder, int limit) {
        return new KeyScan(this, space, limit).read(fromOrder, endOrder);
    }

    @Override
    public List<byte[]> collectExpired(long nowMillis, int limit) {
        return expirySearch.collect(table, firstSlot, lastSlot, nowMillis, limit);
    }

    @Override
    public boolean mayHaveExpiries() {
        return table.hadExpiries();
    }

    @Override
    public @Nullable List<byte[]> orderedKeys(KeyInterval interval, boolean reverse, int limit) {
        return orders.keys(interval, reverse, limit);
    }

    // ---- Counters ----

    @Override
    public long size() {
        return table.keys.get();
    }

    @Override
    public long countKeys(int first, int last) {
        return counter.sum(first, last, all -> all.applicationKeys.get(), Slot::applicationKeys);
    }

    @Override
    public long dataBytes(int first, int last) {
        return counter.sum(first, last, all -> all.dataBytes.get(), Slot::dataBytes);
    }

    @Override
    public long countMap(byte[] mapPrefix, int first, int last, long nowMillis) {
        return counter.countMap(mapPrefix, first, last, nowMillis);
    }

    @Override
    public long dataBytes() {
        return table.dataBytes.get();
    }

    @Override
    public long indexBytes() {
        return table.indexBytes.get();
    }

    @Override
    public long offHeapBytes() {
        return upkeep.offHeapBytes();
    }

    // ---- Upkeep ----

    @Override
    public boolean maintain() {
        return failure == null && !closed && (upkeep.step(() -> table) || orders.build());
    }

    @Override
    public boolean needsMaintenance() {
        return upkeep.hasWork() || orders.isBuilding();
    }

    @Override
    public boolean hasIndexes() {
        return !orders.isEmpty();
    }

    @Override
    public void reviewIndexes(double memoryUse) {
        orders.review(memoryUse);
    }

    @Override
    public void compact() {
        upkeep.compact();
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        captures.failOwn("the replica was closed");
        table.forEach(firstSlot, lastSlot, upkeep::discard);
        table.groups.release();
        orders.close();
        upkeep.freeDiscarded();
    }
}
