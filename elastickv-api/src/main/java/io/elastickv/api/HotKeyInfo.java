package io.elastickv.api;

import java.util.Objects;

/**
 * Describes a hot key, which is a key that receives a large share of the operations in a busy slot.
 *
 * @param slot the key's slot
 * @param key the key
 * @param shareOfSlot a lower bound for the key's share of the slot's operations, from 0 to 1
 * @param relieved whether hot-key relief is active, which spreads the key's reads across the replicas and limits the
 *     rate of its writes
 */
public record HotKeyInfo(int slot, Bytes key, double shareOfSlot, boolean relieved) {

    /**
     * Creates an instance.
     *
     * @param slot the key's slot
     * @param key the key
     * @param shareOfSlot a lower bound for the key's share of the slot's operations, from 0 to 1
     * @param relieved whether hot-key relief is active, which spreads the key's reads across the replicas and limits
     *     the rate of its writes
     * @throws NullPointerException if {@code key} is null
     */
    public HotKeyInfo {
        Objects.requireNonNull(key);
    }
}
