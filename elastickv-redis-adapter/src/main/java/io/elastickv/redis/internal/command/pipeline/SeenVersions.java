package io.elastickv.redis.internal.command.pipeline;

import io.elastickv.api.KeySlot;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The highest version that completed reads have returned in each slot. Thread-safe.
 *
 * <p>The store gives the writes of one slot ascending versions, also across splits and merges. Suppose that a read has
 * returned version 70 for one key, and that a later read returns version 65 for another key of the same slot. The
 * second value was then written before the later read began.
 */
final class SeenVersions {
    private final AtomicLongArray highest = new AtomicLongArray(KeySlot.COUNT);

    /** Returns a version up to which all writes of the slot have already happened, or 0 if none is known. */
    long in(int slot) {
        return highest.get(slot);
    }

    /** Records a version that a completed read has returned. */
    void record(int slot, long version) {
        if (version > highest.get(slot)) {
            highest.accumulateAndGet(slot, version, Math::max);
        }
    }
}
