package io.elastickv.embedded.internal.storage.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A copy-on-write snapshot of a {@link MemoryStore}. The snapshot refers to the store's slots instead of copying them.
 * Before a writer changes an entry that the snapshot's reader has not read yet, the writer saves the old version in a
 * {@link SlotCapture}.
 *
 * <p>If a shard split moves slots to another store, the writer of the new store also saves old versions for this
 * snapshot.
 */
final class MemoryCapture extends StoreCapture {

    private final StoreLayout layout;
    private final CaptureBound bound;
    private final HeapAccount heldBytes;
    private final List<BucketCapture> parts = new ArrayList<>();
    private final int firstBucket;

    /**
     * The parts of the snapshot, one for each bucket, starting with the bucket {@link #firstBucket}. The element is
     * null for a bucket without entries.
     */
    private final @Nullable BucketCapture[] partOfBucket;

    /** The old versions of large values. They are kept in a bucket because they could exhaust a small heap. */
    @GuardedBy("this")
    private @Nullable Bucket largeValues;

    /**
     * Takes a snapshot. Must be called on the apply thread.
     *
     * @param lastChangeAt returns the index of the last command that changed the bucket of a given slot
     */
    MemoryCapture(
            StoreLayout layout, SlotTable table, SlotSpan slots, IntToLongFunction lastChangeAt, CaptureBound bound) {
        super(table.keys.get(), table.logTimeMillis.get());
        this.layout = layout;
        this.bound = bound;
        this.heldBytes = HeapAccount.open(HeapUse.SNAPSHOTS, bound.bytes());
        this.firstBucket = layout.bucketOf(slots.first());
        this.partOfBucket = new BucketCapture[layout.bucketOf(slots.last()) - firstBucket + 1];
        for (int slot = slots.first(); slot <= slots.last(); ) {
            SlotSpan span = layout.bucketSlots(slot, slots);
            List<Slot> contents = new ArrayList<>();
            table.forEach(span.first(), span.last(), contents::add);
            BucketCapture part = new BucketCapture(this, contents, span, lastChangeAt.applyAsLong(slot));
            if (part.keys() > 0) {
                parts.add(part);
                partOfBucket[layout.bucketOf(slot) - firstBucket] = part;
            }
            slot = span.last() + 1;
        }
    }

    /** Returns the snapshot of a slot, or null if the reader does not need that slot. The slot must be locked. */
    @Nullable
    SlotCapture unread(Slot slot) {
        int index = layout.bucketOf(slot.number) - firstBucket;
        BucketCapture part = index >= 0 && index < partOfBucket.length ? partOfBucket[index] : null;
        return part == null ? null : part.unread(slot);
    }

    /** Adds to the memory that this snapshot holds, and fails the snapshot if the total exceeds the limit. */
    void hold(long bytes) {
        long held = heldBytes.add(bytes);
        // The log grows until a checkpoint succeeds, so a snapshot may take all heap that is free.
        long limit = Math.min(heldBytes.maxBytes(), heldBytes.utmostBytes());
        if (held > limit && bytes > 0 && !isOver()) {
            bound.exceeded(limit);
            fail("more than " + limit + " bytes of entries were changed while the captured state was being"
                    + " written");
        }
    }

    /** Returns whether an old value should be saved with {@link #saveLarge} instead of on the heap. */
    boolean isLarge(StoredValue value) {
        return layout.isOffHeap() && value.value().length > layout.options().maxInlineValueBytes();
    }

    synchronized void saveLarge(byte[] key, StoredValue value) {
        if (isOver()) {
            return;
        }
        if (largeValues == null) {
            largeValues = layout.newBucket(null);
        }
        largeValues.put(key, value.value(), value.version(), value.expiresAtMillis());
    }

    /** Removes and returns a value that {@link #saveLarge} has saved. Returns null if the snapshot has ended. */
    synchronized @Nullable StoredValue takeLarge(byte[] key) {
        if (largeValues == null) {
            return null;
        }
        StoredValue value = largeValues.get(key);
        largeValues.remove(key);
        return value;
    }

    @Override
    public List<BucketCapture> parts() {
        return parts;
    }

    @Override
    public long heldBytes() {
        return isOver() ? 0 : heldBytes.bytes();
    }

    @Override
    protected synchronized void release() {
        parts.forEach(BucketCapture::release);
        if (largeValues != null) {
            largeValues.close();
            largeValues = null;
        }
    }
}
