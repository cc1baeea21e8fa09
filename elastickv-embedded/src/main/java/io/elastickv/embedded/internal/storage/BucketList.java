package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.command.StoredValue;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.storage.engine.GateRef;
import io.elastickv.embedded.internal.storage.engine.LargeValue;
import io.elastickv.embedded.internal.storage.engine.ReaderGate;
import io.elastickv.embedded.internal.storage.engine.StorageEngine;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The buckets of a store, each for consecutive slots and made on their first write; and how they pass to another list
 * when the store is divided or takes slots over.
 *
 * <p>One thread changes the list, the store's apply thread; any number look up buckets beside it, inside of the
 * {@link #gate}. Before the list has a store, while a checkpoint is loaded, any number may make buckets.
 */
final class BucketList implements AutoCloseable {

    private static final long CLOSE_TIMEOUT_NANOS = 5_000_000_000L;
    private static final VarHandle BUCKET = MethodHandles.arrayElementVarHandle(BucketHolder[].class);
    /** To be passed to {@link #BUCKET}, for which a literal null has another type, to be converted at each call. */
    private static final @Nullable BucketHolder NONE = null;

    private final StorageEngine engine;
    private final StorageOptions options;
    private final ToIntFunction<byte[]> slotOf;
    private final int firstSlot;
    /** Changed by the writer only. */
    private volatile int lastSlot;

    private final int bucketShift;
    /**
     * No AtomicReferenceArray, which would be one more object on the way of every operation. Used by {@link #BUCKET}.
     */
    private final @Nullable BucketHolder[] buckets;

    private boolean closed;

    /** Where readers enter and exit. */
    final ReaderGate gate;
    /** How many keys the buckets have. */
    final SlotKeyCounts keys;

    final KeyIndex sorted;
    /** The captures that buckets of the list are in. For the writer. */
    final ActiveCaptures captures;
    /** What is left to be done for buckets that were divided. For the writer. */
    final EntryMigration migration;

    /** An empty list for the slots from {@code firstSlot} to {@code lastSlot}, both included. */
    BucketList(
            StorageEngine engine, StorageOptions options, int firstSlot, int lastSlot, ToIntFunction<byte[]> slotOf) {
        this(engine, options, firstSlot, lastSlot, slotOf, new ReaderGate());
    }

    private BucketList(
            StorageEngine engine,
            StorageOptions options,
            int firstSlot,
            int lastSlot,
            ToIntFunction<byte[]> slotOf,
            ReaderGate gate) {
        if (firstSlot < 0 || firstSlot > lastSlot) {
            throw new IllegalArgumentException("invalid slot range " + firstSlot + "-" + lastSlot);
        }
        this.engine = engine;
        this.options = options;
        this.firstSlot = firstSlot;
        this.lastSlot = lastSlot;
        this.slotOf = slotOf;
        this.bucketShift = Integer.numberOfTrailingZeros(options.slotsPerBucket());
        this.buckets = new BucketHolder[(lastSlot >> bucketShift) - (firstSlot >> bucketShift) + 1];
        this.gate = gate;
        this.keys = new SlotKeyCounts(firstSlot, lastSlot);
        this.sorted = new KeyIndex(firstSlot, lastSlot);
        this.captures = new ActiveCaptures(gate);
        this.migration = new EntryMigration();
    }

    /** An empty list of the same kind. Any thread. */
    BucketList newEmpty(int first, int last) {
        return new BucketList(engine, options, first, last, slotOf);
    }

    // ---- for any thread ----

    int slotOf(byte[] key) {
        return slotOf.applyAsInt(key);
    }

    int firstSlot() {
        return firstSlot;
    }

    int lastSlot() {
        return lastSlot;
    }

    SlotSpan slots() {
        return new SlotSpan(firstSlot, lastSlot);
    }

    int slotsPerBucket() {
        return options.slotsPerBucket();
    }

    /** How many buckets there can be. */
    int length() {
        return buckets.length;
    }

    /** The bucket of a slot; null if nothing was written to it yet. */
    @Nullable
    BucketHolder holder(int slot) {
        return at(indexOf(slot));
    }

    /** The bucket at {@code i}, below {@link #length}. */
    @Nullable
    BucketHolder at(int i) {
        return (BucketHolder) BUCKET.getAcquire(buckets, i);
    }

    /** The value of a key itself; null also if it was torn, which the caller's stamp tells. */
    @Nullable
    StoredValue findWhole(int slot, byte[] key) {
        BucketHolder holder = holder(slot);
        if (holder == null) {
            return null;
        }
        Bucket bucket = holder.bucket();
        Object found = bucket.find(key);
        return found instanceof LargeValue large ? bucket.load(large) : (StoredValue) found;
    }

    /** What is known of the entry of a key; null if there is none. */
    @Nullable
    EntryInfo describe(int slot, byte[] key) {
        BucketHolder holder = holder(slot);
        return holder == null ? null : holder.bucket().describe(key);
    }

    /** Those slots of the bucket of {@code slot} that are the list's. */
    SlotSpan slotsOfBucketOf(int slot) {
        return slotsOfBucket(indexOf(slot));
    }

    private SlotSpan slotsOfBucket(int i) {
        int first = ((firstSlot >> bucketShift) + i) << bucketShift;
        return new SlotSpan(Math.max(first, firstSlot), Math.min(first + options.slotsPerBucket() - 1, lastSlot));
    }

    private int indexOf(int slot) {
        return (slot >> bucketShift) - (firstSlot >> bucketShift);
    }

    long dataBytes() {
        long sum = 0;
        for (int i = 0; i < buckets.length; i++) {
            BucketHolder holder = at(i);
            sum += holder == null ? 0 : holder.bucket().dataBytes();
        }
        return sum;
    }

    /** Memory reserved outside the heap in bytes; what is resident may be less. */
    long offHeapBytes() {
        long sum = 0;
        for (int i = 0; i < buckets.length; i++) {
            BucketHolder holder = at(i);
            sum += holder == null ? 0 : holder.bucket().offHeapBytes();
        }
        return sum;
    }

    /** The bucket of a slot; made for what is expected, if it is not there. Only while the list is loaded. */
    BucketHolder bucketForLoading(int slot, @Nullable CheckpointFile expected) {
        int i = indexOf(slot);
        BucketHolder holder = at(i);
        if (holder != null) {
            return holder;
        }
        GateRef ref = new GateRef(gate);
        BucketHolder made = new BucketHolder(engine.newBucket(ref, options, expected), ref);
        holder = (BucketHolder) BUCKET.compareAndExchange(buckets, i, NONE, made);
        if (holder == null) {
            return made;
        }
        made.bucket().close();
        return holder;
    }

    // ---- for the writer ----

    /** Makes the bucket of a slot that has none. */
    BucketHolder make(int slot) {
        GateRef ref = new GateRef(gate);
        BucketHolder holder = new BucketHolder(engine.newBucket(ref, options), ref);
        set(indexOf(slot), holder);
        return holder;
    }

    private void set(int i, @Nullable BucketHolder holder) {
        BUCKET.setRelease(buckets, i, holder);
    }

    private @Nullable BucketHolder take(int i) {
        return (BucketHolder) BUCKET.getAndSet(buckets, i, NONE);
    }

    /** Lets a capture begin in all buckets. */
    void beginCapture(StoreCapture capture) {
        CaptureKeeper keeper = new CaptureKeeper(capture);
        for (int i = 0; i < buckets.length; i++) {
            BucketHolder holder = buckets[i];
            if (holder != null) {
                keeper.add(holder, slotsOfBucket(i));
            }
        }
        captures.begin(keeper);
    }

    /**
     * Hands the slots from {@code slot} on to a new list: whole buckets pass by reference, and of the one in which
     * {@code slot} lies, if it does not begin with it, both lists get a part (see {@link DividedBucket}).
     *
     * @param slot not the first, nor beyond the last
     * @param index of the log's entry that wants it
     */
    BucketList split(int slot, long index) {
        int last = lastSlot;
        BucketList right = new BucketList(engine, options, slot, last, slotOf, new ReaderGate(gate));
        Set<BucketHolder> moved = Collections.newSetFromMap(new IdentityHashMap<>());
        for (int i = indexOf(slot); i <= indexOf(last); i++) {
            BucketHolder holder = buckets[i];
            if (holder == null) {
                continue;
            }
            SlotSpan slots = slotsOfBucket(i);
            if (slots.first() >= slot || keys.sum(slots.first(), slot - 1) == 0) {
                pass(i, holder, right, right.indexOf(slots.last()));
                moved.add(holder);
            } else if (keys.sum(slot, slots.last()) > 0) {
                divide(i, holder, slots, slot, right, index);
            }
        }
        lastSlot = slot - 1;
        keys.moveTo(right.keys, slot, last);
        sorted.moveTo(right.sorted, slot, last);
        migration.handOver(moved, right.migration);
        captures.handOver(moved, right.captures);
        // Whoever enters from now on finds nothing of it: the new gate may begin to look who is left.
        VarHandle.fullFence();
        gate.retire(() -> {});
        return right;
    }

    /** Hands everything to a new list that has room for the slots up to {@code newLast} too. For the writer of both. */
    BucketList widen(int newLast) {
        BucketList wider = new BucketList(engine, options, firstSlot, newLast, slotOf, new ReaderGate(gate));
        for (int i = 0; i <= indexOf(lastSlot); i++) {
            BucketHolder holder = buckets[i];
            if (holder != null) {
                pass(i, holder, wider, i);
            }
        }
        keys.moveTo(wider.keys, firstSlot, lastSlot);
        sorted.moveTo(wider.sorted, firstSlot, lastSlot);
        migration.handOverAll(wider.migration);
        captures.handOverAll(wider.captures);
        VarHandle.fullFence();
        gate.leaveTo(wider.gate);
        return wider;
    }

    private void pass(int i, BucketHolder holder, BucketList to, int theirs) {
        set(i, null);
        holder.gate.moveTo(to.gate);
        to.buckets[theirs] = holder;
    }

    private void divide(int i, BucketHolder holder, SlotSpan slots, int slot, BucketList right, long index) {
        FrozenBucket frozen = new FrozenBucket(holder.bucket(), 2);
        captures.adopt(holder, frozen);
        migration.forget(holder); // it stays as it is, below the new parts
        SlotSpan left = new SlotSpan(slots.first(), slot - 1);
        DividedBucket ours = addPart(i, frozen, holder, left, keys.sum(left.first(), left.last()), index);
        SlotSpan rest = new SlotSpan(slot, slots.last());
        DividedBucket theirs = right.addPart(0, frozen, holder, rest, keys.sum(rest.first(), rest.last()), index);
        DividedKeys unsearched = new DividedKeys(frozen, ours, theirs);
        migration.add(unsearched);
        right.migration.add(unsearched); // whoever comes first finds them for both
    }

    private DividedBucket addPart(
            int i, FrozenBucket frozen, BucketHolder whole, SlotSpan slots, long count, long index) {
        GateRef ref = new GateRef(gate);
        DividedBucket bucket =
                new DividedBucket(frozen, slots, slotOf, ref, count + count / 4, whole.expiringEntries());
        BucketHolder holder = new BucketHolder(bucket, ref, whole, index, count);
        migration.add(holder, bucket);
        set(i, holder);
        return bucket;
    }

    /** Lets go of all buckets. */
    void clear() {
        for (int i = 0; i < buckets.length; i++) {
            BucketHolder holder = take(i);
            if (holder != null) {
                FrozenBucket dropped = new FrozenBucket(holder.bucket(), 1);
                captures.adopt(holder, dropped);
                gate.retire(dropped::release);
            }
        }
        migration.clear();
    }

    /** Frees everything. Nothing may be written any more; readers still inside get five seconds. Idempotent. */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        captures.failAll();
        if (!gate.close(CLOSE_TIMEOUT_NANOS)) {
            throw new StorageException("cannot free the replica's storage because readers are still using"
                    + " it; the memory stays allocated until the process exits");
        }
        for (int i = 0; i < buckets.length; i++) {
            BucketHolder holder = take(i);
            if (holder != null) {
                holder.bucket().close();
            }
        }
        captures.close();
    }
}
