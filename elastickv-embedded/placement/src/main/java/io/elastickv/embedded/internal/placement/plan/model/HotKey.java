package io.elastickv.embedded.internal.placement.plan.model;

import io.elastickv.api.Bytes;

/**
 * A key that receives a large share of its slot's operations, as detected by the Space-Saving algorithm (Metwally et
 * al., 2005).
 *
 * @param slot the key's slot
 * @param shareOfSlot the key's share of the slot's operations, from 0 to 1. The value is a lower bound, because the
 *     counter's possible error has been subtracted.
 * @param kind whether the key is a real key, or stands for all the entries of the slot's queues or locks
 */
public record HotKey(int slot, Bytes key, double shareOfSlot, Kind kind) {
    /** What causes the load. */
    public enum Kind {
        KEY,
        QUEUE,
        LOCK
    }

    /** Creates an instance for a real key. */
    public HotKey(int slot, Bytes key, double shareOfSlot) {
        this(slot, key, shareOfSlot, Kind.KEY);
    }
}
