package io.elastickv.embedded.internal.client;

import io.elastickv.api.Bytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The place from which a {@link StoreRange} gets its entries: either one slot, or all slots of a map. */
public interface RangeSource {

    /**
     * Consecutive entries of a range.
     *
     * @param entries the entries; the list may be short or empty although more entries follow
     * @param resumeKey the last key that this chunk covers, or null if no entries follow
     */
    record Chunk(List<Map.Entry<Bytes, VersionedValue>> entries, byte @Nullable [] resumeKey) {}

    /**
     * Reads a key range chunk by chunk, from start to end. Not thread-safe: each read must end before the next read
     * starts.
     */
    interface Reader {

        /**
         * Reads the next chunk. A failed read can be repeated. Must not be called after the last chunk.
         *
         * @param wanted the number of entries that the caller still needs; the chunk has no more than that
         */
        CompletableFuture<Chunk> next(Store store, int wanted);
    }

    Reader open(KeyInterval keys, boolean reverse);

    CompletableFuture<Long> count(Store store, KeyInterval keys);

    /** Deletes the keys and returns the number of keys that existed. */
    CompletableFuture<Long> delete(Store store, KeyInterval keys);
}
