package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.command.StoredValue;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.storage.engine.LargeValue;
import io.elastickv.embedded.internal.storage.engine.ReaderGate;
import io.elastickv.embedded.internal.storage.engine.StorageEngine;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one shard's replica, in a {@linkplain BucketList list of buckets}.
 *
 * <p>The methods of the first part are for the apply thread alone; those of the second are for any number of other
 * threads beside it. What such a thread reads of one slot is the state between two commands: the apply thread brackets
 * every change with {@link #beginWrite} and {@link #endWrite}.
 *
 * <p>Entries that are expired are entries like any others here; the log's time is kept here only so that it can be read
 * together with an entry.
 */
public final class ShardStore implements AutoCloseable {

    /** Returned in place of an expiry time: there was no such key. */
    public static final long ABSENT = Bucket.ABSENT;

    private static final int TORN_ATTEMPTS = 4;

    /** Each command moves so many entries after a split: some 5 us more while that lasts. */
    private static final int ENTRIES_PER_COMMAND = 2;

    private final BucketList buckets;
    private final ReaderGate gate;
    private final SlotKeyCounts keys;
    private final ActiveCaptures captures;
    private final EntryMigration migration;
    private final SlotStamps stamps;
    private final AtomicLong logTimeMillis;
    private final KeyScanner scanner;
    private final ExpirySweep expiry;
    /** Of the apply thread. */
    private long commandIndex;

    /**
     * An empty store.
     *
     * @param engine what keeps the entries
     * @param options sizes
     * @param firstSlot the first slot that can be stored
     * @param lastSlot the last, included
     * @param slotOf the slot of a key
     */
    public ShardStore(
            StorageEngine engine, StorageOptions options, int firstSlot, int lastSlot, ToIntFunction<byte[]> slotOf) {
        this(new BucketList(engine, options, firstSlot, lastSlot, slotOf), 0, 0);
    }

    /** A store of buckets that pass to it, as the log's entry at {@code commandIndex} left them. */
    ShardStore(BucketList buckets, long commandIndex, long logTimeMillis) {
        this.buckets = buckets;
        this.gate = buckets.gate;
        this.keys = buckets.keys;
        this.captures = buckets.captures;
        this.migration = buckets.migration;
        this.stamps = new SlotStamps(buckets.firstSlot(), buckets.lastSlot());
        this.logTimeMillis = new AtomicLong(logTimeMillis);
        this.scanner = new KeyScanner(buckets, stamps, this.logTimeMillis);
        this.expiry = new ExpirySweep(buckets);
        this.commandIndex = commandIndex;
    }

    // ---- for the apply thread ----

    /**
     * Before each command: lets long reads finish, and frees what nobody reads any more.
     *
     * @param index the index of the log's entry
     */
    public void beginCommand(long index) {
        commandIndex = index;
        stamps.awaitPause();
        gate.poll();
        captures.poll();
        if (!migration.isIdle()) {
            moveEntries(ENTRIES_PER_COMMAND);
        }
    }

    /** Whether a capture is going on. */
    public boolean isCapturing() {
        return captures.isCapturing();
    }

    /**
     * Holds the entries as they are now; takes microseconds. One capture at a time.
     *
     * @param bound the capture fails when it would have to hold more than this of what is changed meanwhile
     * @throws IllegalStateException if the one before is not closed
     */
    public StoreCapture beginCapture(CaptureBound bound) {
        captures.finishLast();
        StoreCapture capture = new StoreCapture(this, bound);
        buckets.beginCapture(capture);
        return capture;
    }

    /** Lets a capture fail that may be going on. */
    public void endCapture(String why) {
        captures.fail(why);
    }

    /**
     * Hands the slots from {@code slot} on to a new store, with their entries, in microseconds: whole buckets pass by
     * reference, and of the one in which {@code slot} lies, if it does not begin with it, both stores get a part (see
     * {@link DividedBucket}). A capture of this store, and of what passed to it in the midst of others, goes on as if
     * nothing had happened. A reader of these slots gets a {@link SlotMovedException}, also one that is in the middle.
     *
     * <p>Between {@link #beginCommand} and the end of that command. The new store may have another apply thread, once
     * what this one did is visible to it.
     *
     * @param slot not the first of this store, nor beyond its last
     */
    public ShardStore split(int slot) {
        int first = buckets.firstSlot();
        int last = buckets.lastSlot();
        if (slot <= first || slot > last) {
            throw new IllegalArgumentException("cannot split slots " + first + "-" + last + " before slot " + slot);
        }
        stamps.moveAway(slot);
        return new ShardStore(buckets.split(slot, commandIndex), commandIndex, logTimeMillis.get());
    }

    /**
     * Hands everything to a new store that has room for the slots up to {@code newLast} too; this one is of no use any
     * more. As {@link #split}, but for the same apply thread.
     */
    public ShardStore widen(int newLast) {
        stamps.moveAway(buckets.firstSlot());
        return new ShardStore(buckets.widen(newLast), commandIndex, logTimeMillis.get());
    }

    /** An empty store like this one, with the same time. */
    public ShardStore newEmpty(int first, int last) {
        return new ShardStore(buckets.newEmpty(first, last), 0, logTimeMillis.get());
    }

    /** Whether {@link #findEntriesToMove} has something to do. Any thread. */
    public boolean hasEntriesToFind() {
        return migration.hasEntriesToFind();
    }

    /**
     * Finds the entries that splits left to be moved, for both stores; none are moved before. Any thread that may take
     * its time.
     */
    public void findEntriesToMove() {
        migration.findEntries();
    }

    /**
     * Goes on with what splits left to be done, of which each command does a piece too. For the apply thread, when it
     * has nothing better to do.
     *
     * @param entries at most so many are moved, each of which takes a microsecond or two
     * @return whether there are more to be moved
     */
    public boolean moveEntries(int entries) {
        gate.poll();
        return migration.move(entries, buckets.slots(), stamps);
    }

    /** An empty store like this one, to be filled from a checkpoint. Any thread. */
    public StoreLoader newLoader(int first, int last) {
        return new StoreLoader(buckets.newEmpty(first, last));
    }

    /** The log's time is now {@code millis}, which is not less than before. */
    public void advanceTime(long millis) {
        logTimeMillis.setRelease(millis);
    }

    /** Before the changes of one command to one slot. Not reentrant. */
    public void beginWrite(int slot) {
        stamps.beginWrite(slot);
    }

    /** After them; readers then see all of them. */
    public void endWrite(int slot) {
        stamps.endWrite(slot);
    }

    /** A command ended in the middle: readers get an exception instead of waiting for its end. */
    public void fail(Throwable cause) {
        stamps.fail(cause);
    }

    /** The entry of a key, for the apply thread. */
    public @Nullable StoredValue peek(int slot, byte[] key) {
        BucketHolder holder = buckets.holder(slot);
        if (holder == null) {
            return null;
        }
        Object found = holder.bucket().find(key);
        if (found instanceof LargeValue large) {
            StoredValue value = holder.bucket().load(large);
            if (value == null) {
                throw new StorageException("slot " + slot + ": part of a value is missing");
            }
            return value;
        }
        return (StoredValue) found;
    }

    /** What is known of the entry of a key, for the apply thread. */
    public @Nullable EntryInfo peekInfo(int slot, byte[] key) {
        return buckets.describe(slot, key);
    }

    /**
     * Writes an entry; the arrays pass to the store.
     *
     * @param expiresAtMillis 0 for never
     * @return the expiry time of the entry that was replaced, or {@link #ABSENT}
     * @throws StorageException if that is impossible: fatal for the replica
     */
    public long put(int slot, byte[] key, byte[] value, long version, long expiresAtMillis) {
        BucketHolder holder = buckets.holder(slot);
        if (holder == null) {
            holder = buckets.make(slot);
        }
        holder.beforeChange(key);
        long old = holder.bucket().put(key, value, version, expiresAtMillis);
        holder.changed(commandIndex, old == ABSENT ? 1 : 0);
        if (old == ABSENT) {
            keys.add(slot, 1);
            buckets.sorted.changed(slot, key, 1);
        }
        if (old > 0 || expiresAtMillis > 0) {
            holder.replaced(old, expiresAtMillis);
        }
        return old;
    }

    /**
     * Changes the expiry time of an entry.
     *
     * @param expiresAtMillis 0 for never
     * @return the expiry time it had, or {@link #ABSENT}
     */
    public long setExpiry(int slot, byte[] key, long expiresAtMillis) {
        BucketHolder holder = buckets.holder(slot);
        if (holder == null) {
            return ABSENT;
        }
        holder.beforeChange(key);
        long old = holder.bucket().setExpiry(key, expiresAtMillis);
        if (old != ABSENT) {
            holder.changed(commandIndex, 0);
            holder.replaced(old, expiresAtMillis);
        }
        return old;
    }

    /**
     * Removes an entry.
     *
     * @return the expiry time it had, or {@link #ABSENT}
     */
    public long remove(int slot, byte[] key) {
        BucketHolder holder = buckets.holder(slot);
        if (holder == null) {
            return ABSENT;
        }
        holder.beforeChange(key);
        long old = holder.bucket().remove(key);
        if (old != ABSENT) {
            holder.changed(commandIndex, -1);
            keys.add(slot, -1);
            buckets.sorted.changed(slot, key, -1);
            holder.replaced(old, 0);
        }
        return old;
    }

    /** Removes every entry; brackets the changes itself. */
    public void clear() {
        int first = buckets.firstSlot();
        int last = buckets.lastSlot();
        for (int slot = first; slot <= last; slot++) {
            beginWrite(slot);
        }
        buckets.clear();
        buckets.sorted.moveTo(null, first, last);
        for (int slot = first; slot <= last; slot++) {
            keys.clear(slot);
            endWrite(slot);
        }
        keys.clearAll();
    }

    /** Frees everything. No command may be applied any more; readers still inside get five seconds. Idempotent. */
    @Override
    public void close() {
        buckets.close();
        buckets.sorted.moveTo(null, buckets.firstSlot(), buckets.lastSlot());
    }

    // ---- for any thread ----

    /** The log's time in milliseconds since 1970. */
    public long logTimeMillis() {
        return logTimeMillis.getAcquire();
    }

    /**
     * The entry of a key.
     *
     * @throws StorageException if the store is closed or the replica has failed
     */
    public Timed<StoredValue> get(int slot, byte[] key) {
        int token = gate.enter();
        try {
            for (int attempt = 0; attempt < TORN_ATTEMPTS; attempt++) {
                FoundEntry found = stamps.read(slot, () -> find(slot, key));
                if (!found.isLarge()) {
                    return new Timed<>((StoredValue) found.entry(), found.logTimeMillis());
                }
                StoredValue value = found.load();
                if (value != null) {
                    return new Timed<>(value, found.logTimeMillis());
                }
            }
            return stamps.readPaused(slot, () -> {
                long time = logTimeMillis();
                return new Timed<StoredValue>(buckets.findWhole(slot, key), time);
            });
        } finally {
            gate.exit(token);
        }
    }

    /**
     * The entries of several keys of one slot, at one point in time.
     *
     * @param maxBytes how many bytes the values may have together
     * @return in the order asked, null where there is none; nothing at all if they have more
     * @throws StorageException if the store is closed or the replica has failed
     */
    public @Nullable TimedValues getAll(int slot, List<byte[]> keysOfOneSlot, long maxBytes) {
        int token = gate.enter();
        try {
            return stamps.read(slot, () -> {
                long time = logTimeMillis();
                List<@Nullable StoredValue> values = new ArrayList<>(keysOfOneSlot.size());
                long bytes = 0;
                for (byte[] key : keysOfOneSlot) {
                    StoredValue value = buckets.findWhole(slot, key);
                    bytes += value == null ? 0 : value.value().length;
                    if (bytes > maxBytes) {
                        return null;
                    }
                    values.add(value);
                }
                return new TimedValues(values, time);
            });
        } finally {
            gate.exit(token);
        }
    }

    /**
     * What is known of the entry of a key.
     *
     * @throws StorageException if the store is closed or the replica has failed
     */
    public Timed<EntryInfo> describe(int slot, byte[] key) {
        int token = gate.enter();
        try {
            return stamps.read(slot, () -> {
                long time = logTimeMillis();
                return new Timed<>(peekInfo(slot, key), time);
            });
        } finally {
            gate.exit(token);
        }
    }

    /** How many entries there are. */
    public long size() {
        return keys.all();
    }

    /** How many entries a slot has. */
    public int sizeOfSlot(int slot) {
        return stamps.read(slot, () -> keys.get(slot));
    }

    /**
     * How many entries the slots from {@code first} to {@code last} have: each at some point in time during the call.
     *
     * @throws SlotMovedException if some went to another store meanwhile
     */
    public long sizeOfSlots(int first, int last) {
        long sum = 0;
        for (int slot = first; slot <= last; slot++) {
            sum += keys.getAcquire(slot);
        }
        checkKept(last); // some may have been counted as gone
        return sum;
    }

    /**
     * The keys of maps and the system's. Another thread than the one that applies calls {@link #checkKept} after
     * reading it.
     */
    public KeyIndex index() {
        return buckets.sorted;
    }

    /** Throws if the slots up to {@code last} have gone to another store, or this one is closed. */
    public void checkKept(int last) {
        gate.exit(gate.enter());
        if (last >= stamps.movedFrom()) {
            throw new SlotMovedException(last);
        }
    }

    /**
     * Up to {@code limit} keys of one slot that are not expired, at one point in time. Passes over the slot's bucket.
     */
    public List<byte[]> keysOfSlot(int slot, int limit) {
        return scanner.keysOfSlot(slot, limit);
    }

    /** Some key that is not expired; null if there is none. Passes over at least one bucket. */
    public byte @Nullable [] randomKey(long seed) {
        return scanner.randomKey(seed);
    }

    /**
     * Keys in scan order from {@code fromOrder} on, up to {@code endOrder}: about {@code limit}, none of them expired.
     *
     * @param fromOrder see {@link io.elastickv.embedded.internal.command.ScanPosition#order()}
     * @param endOrder excluded
     * @param scanId tells which snapshots may be used again; 0 for none
     */
    public ScanResult scan(long fromOrder, long endOrder, int scanId, int limit) {
        return scanner.scan(fromOrder, endOrder, scanId, limit, false);
    }

    /** As {@link #scan}, with system keys and expired ones. */
    public ScanResult scanAll(long fromOrder, long endOrder, int scanId, int limit) {
        return scanner.scan(fromOrder, endOrder, scanId, limit, true);
    }

    /**
     * Up to {@code limit} keys that are expired at {@code nowMillis}, for a proposal to delete them. Costs nothing for
     * buckets without such keys, a pass for the others. Returns nothing while another thread is at it.
     */
    public List<byte[]> collectExpired(long nowMillis, int limit) {
        return expiry.collect(nowMillis, limit);
    }

    /** Returns the approximate total length of all keys and values in bytes. */
    public long dataBytes() {
        return buckets.dataBytes();
    }

    /** Returns the approximate heap usage of the {@linkplain #index() key index} in bytes. */
    public long indexBytes() {
        return buckets.sorted.heapBytes();
    }

    /** Memory reserved outside the heap in bytes; what is resident may be less. */
    public long offHeapBytes() {
        int token = gate.enter();
        try {
            return buckets.offHeapBytes();
        } finally {
            gate.exit(token);
        }
    }

    /** Where readers enter and exit. */
    ReaderGate readers() {
        return gate;
    }

    /** For a reader inside {@link #readers}. */
    FoundEntry find(int slot, byte[] key) {
        long time = logTimeMillis();
        BucketHolder holder = buckets.holder(slot);
        if (holder == null) {
            return new FoundEntry(null, null, time);
        }
        Bucket bucket = holder.bucket();
        return new FoundEntry(bucket, bucket.find(key), time);
    }
}
