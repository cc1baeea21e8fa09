package io.elastickv.api;

import java.util.List;

/**
 * A view of the keys in one slot, obtained from {@link KeyValueStore#slot}. Operations have the timeout of that store
 * and throw the same exceptions. Implementations are thread-safe.
 */
public interface SlotView {

    /**
     * Counts the keys in the slot. The count is linearizable.
     *
     * @return the number of keys
     * @throws InvalidRequestException if the slot is not between 0 and 16383
     */
    long size();

    /**
     * Lists the keys in the slot. The read is linearizable.
     *
     * @param limit the maximum number of keys to return
     * @return up to {@code limit} keys
     * @throws InvalidRequestException if {@code limit} is negative, or the slot is not between 0 and 16383
     */
    List<Bytes> keys(int limit);
}
