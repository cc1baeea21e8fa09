package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import org.jspecify.annotations.Nullable;

/** The engine of a store, and the assignment of slots to buckets. */
record StoreLayout(StorageKind engine, StorageOptions options) {

    boolean isOffHeap() {
        return engine == StorageKind.OFF_HEAP;
    }

    /** See {@link StorageKind#newBucket}. */
    Bucket newBucket(@Nullable CheckpointFile expected) {
        return engine.newBucket(options, expected);
    }

    /** Returns the number of the bucket to which a slot belongs. */
    int bucketOf(int slot) {
        return slot >> Integer.numberOfTrailingZeros(options.slotsPerBucket());
    }

    /** Returns the first slot of the bucket to which a slot belongs. */
    int bucketStart(int slot) {
        return slot & -options.slotsPerBucket();
    }

    /** Returns the slots of {@code within} that belong to the same bucket as {@code slot}. */
    SlotSpan bucketSlots(int slot, SlotSpan within) {
        int start = bucketStart(slot);
        return new SlotSpan(
                Math.max(start, within.first()), Math.min(start + options.slotsPerBucket() - 1, within.last()));
    }
}
