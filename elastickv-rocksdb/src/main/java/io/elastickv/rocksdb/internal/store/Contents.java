package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.SlotMovedException;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import io.elastickv.rocksdb.internal.db.Database;
import io.elastickv.rocksdb.internal.db.Databases;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The database of a store, and the counters that describe the database.
 *
 * <p>One lock guards the counters. The apply thread holds the lock during a batch, and so does a reader of cached data.
 * A reader that may wait for the disk holds the lock only to open a snapshot.
 */
final class Contents {
    final Databases node;
    final int first;
    final ReentrantLock lock = new ReentrantLock();
    final Counts totals = new Counts();
    final KeyGroups groups = new KeyGroups();
    final MapOrder order = new MapOrder(this);
    final EmptyRanges emptyRanges = new EmptyRanges();

    volatile long logTimeMillis;

    /** Whether the store probably has values that are too large for all disk readers to read at once. */
    volatile boolean hasLargeValues;

    /** Whether the database still has files with the rows of slots that have left the store. */
    volatile boolean hasForeignRows;

    private final List<SlotState> slots = new ArrayList<>();
    private final StoredBytes.Account disk = StoredBytes.DISK.open();
    private final StoredBytes.Account heap = StoredBytes.HEAP.open();
    private boolean counted = true;
    private volatile int last;
    private volatile @Nullable Database database;
    private volatile @Nullable StorageException ended;

    Contents(Databases node, int first, int last) {
        this.node = node;
        this.first = first;
        this.last = first - 1;
        extendTo(last);
    }

    int last() {
        return last;
    }

    SlotSpan span() {
        return new SlotSpan(first, last);
    }

    /** Returns the database, or null if the store has never needed one. */
    @Nullable
    Database databaseIfOpen() {
        return database;
    }

    /** Returns the database. Blocks if the database has to be created. */
    Database database() {
        Database present = database;
        return present != null ? present : create();
    }

    private synchronized Database create() {
        check(first);
        Database present = database;
        return present != null ? present : adopt(node.open(node.newPath(), span()));
    }

    /** Takes ownership of a database. */
    Database adopt(Database opened) {
        opened.setSlots(span());
        database = opened;
        if (ended != null) {
            opened.close();
        }
        return opened;
    }

    /** Implements {@link ShardStore#checkKept}. */
    void check(int slot) {
        StorageException cause = ended;
        if (cause != null) {
            throw new StorageException(String.valueOf(cause.getMessage()), cause);
        }
        Database present = database;
        if (present != null) {
            present.checkIntact();
        }
        if (slot > last) {
            throw new SlotMovedException(slot);
        }
    }

    /** Makes all later reads and writes fail. */
    void end(StorageException cause) {
        ended = cause;
    }

    <T extends @Nullable Object> T locked(Supplier<T> work) {
        lock.lock();
        try {
            return work.get();
        } finally {
            lock.unlock();
        }
    }

    void update(Runnable work) {
        locked(() -> {
            work.run();
            return true;
        });
    }

    /** Implements {@link ShardStore#read}. */
    <T extends @Nullable Object> T read(int slot, Function<? super SlotRows, T> read) {
        if (lock.isHeldByCurrentThread() || CachedReads.areRequired()) {
            return locked(() -> read.apply(new SlotRows(this, slot(slot), false)));
        }
        try (SlotRows view = locked(() -> new SlotRows(this, slot(slot), true))) {
            return read.apply(view);
        } finally {
            check(slot); // The files of a slot that has moved may have been deleted during the read.
        }
    }

    /** Like {@link #read}, for a read of one row that may be repeated. Such a read rarely needs a snapshot. */
    <T extends @Nullable Object> T readRow(int slot, Function<SlotRows, T> read) {
        SlotRows view = locked(() -> new SlotRows(this, slot(slot), false));
        T result = read.apply(view);
        return view.isCurrent() ? result : read(slot, read);
    }

    /** Adds up a counter over a range of slots. */
    long sum(int from, int to, ToLongFunction<SlotState> counter) {
        return locked(() -> {
            check(to);
            long sum = 0;
            for (int slot = from; slot <= to; slot++) {
                sum += counter.applyAsLong(slots.get(slot - first));
            }
            return sum;
        });
    }

    /** Returns the first matching slot from {@code from} on, or {@link Integer#MAX_VALUE} if there is none. */
    int find(int from, Predicate<SlotState> wanted) {
        return locked(() -> {
            for (int i = Math.max(0, from - first); i < slots.size(); i++) {
                if (wanted.test(slots.get(i))) {
                    return first + i;
                }
            }
            return Integer.MAX_VALUE;
        });
    }

    // ---- The remaining methods need the lock. ----

    SlotState slot(int number) {
        check(number);
        return slots.get(number - first);
    }

    List<SlotState> slots() {
        return slots;
    }

    /** Adds entries to the counters of a slot if {@code sign} is 1, and subtracts them if {@code sign} is -1. */
    void count(SlotState slot, Counts entries, int sign) {
        slot.counts.add(entries, sign);
        totals.add(entries, sign);
        setCounted(counted);
    }

    /** Sets whether the entries count towards the node's data, and updates that count. */
    void setCounted(boolean value) {
        counted = value;
        disk.add((counted ? totals.bytes : 0) - disk.bytes());
    }

    void setResident(SlotState slot, byte[] key, @Nullable StoredValue entry) {
        heap.add(slot.setResident(key, entry));
    }

    /** Updates the heap usage after the segments of a slot have changed. */
    void countSegments(SlotState slot) {
        long growth = (slot.segments == null ? 0 : slot.segments.heapBytes()) - slot.segmentBytes;
        if (growth != 0) {
            slot.segmentBytes += growth;
            slot.heapBytes += growth;
            heap.add(growth);
        }
    }

    /** Adds empty slots. */
    void extendTo(int newLast) {
        for (int number = first + slots.size(); number <= newLast; number++) {
            slots.add(new SlotState(number));
        }
        setLast(newLast);
    }

    /** Removes the slots from {@code from} on, and hands their counters to {@code target} unless that is null. */
    void moveFrom(int from, @Nullable Contents target) {
        groups.moveFrom(from, target == null ? null : target.groups);
        for (int number = from; number <= last; number++) {
            SlotState moved = replace(new SlotState(number));
            if (target != null) {
                target.replace(moved);
            }
        }
        if (from > first) {
            slots.subList(from - first, slots.size()).clear();
            setLast(from - 1);
        }
    }

    /** Empties the counters of all slots. */
    void reset() {
        moveFrom(first, null);
    }

    /** Replaces the state of a slot, and returns the old state. */
    SlotState replace(SlotState slot) {
        SlotState old = slots.set(slot.number - first, slot);
        old.changes.incrementAndGet();
        old.dropDigest();
        totals.add(old.counts, -1);
        totals.add(slot.counts, 1);
        setCounted(counted);
        if (slot.counts.bytes > slot.counts.keys * (Databases.LARGE_VALUE_BYTES / 16)) {
            hasLargeValues = true;
        }
        heap.add(slot.heapBytes - old.heapBytes);
        return old;
    }

    private void setLast(int slot) {
        last = slot;
        Database present = database;
        if (present != null) {
            present.setSlots(span());
        }
    }
}
