package io.elastickv.api;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * An asynchronous view of the keys in one slot, obtained from {@link AsyncKeyValueStore#slot}. Operations have the
 * timeout of that store and report failures in the same way. Implementations are thread-safe.
 */
public interface AsyncSlotView {

    /**
     * Counts the keys in the slot. This method is the asynchronous form of {@link SlotView#size()}.
     *
     * @return a future that completes with the number of keys
     */
    CompletableFuture<Long> size();

    /**
     * Lists the keys in the slot. This method is the asynchronous form of {@link SlotView#keys(int)}.
     *
     * @param limit the maximum number of keys to return
     * @return a future that completes with up to {@code limit} keys
     */
    CompletableFuture<List<Bytes>> keys(int limit);
}
