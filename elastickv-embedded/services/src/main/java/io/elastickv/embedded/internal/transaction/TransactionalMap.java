package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Expiry;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.shared.Wrapper;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The operations that a transaction needs from a typed map. */
public interface TransactionalMap<K, V> extends DistributedMap<K, V> {

    /** Finds the map that contains a key of the store. */
    interface Finder {
        @Nullable
        TransactionalMap<Bytes, Bytes> mapOf(Bytes storeKey);
    }

    /** Returns the map as this interface, or throws if a node did not create the map. */
    static <K, V> TransactionalMap<K, V> of(DistributedMap<K, V> map) {
        if (Wrapper.unwrap(map) instanceof TransactionalMap<K, V> own) {
            return own;
        }
        throw new IllegalArgumentException(
                "map " + map.name() + " was not created by an Elastickv node; pass a map obtained from the node");
    }

    /** Decodes a stored value. The key is used only in error messages. */
    V decodeValue(Bytes storeKey, Bytes value);

    /**
     * Writes an entry in a transaction, with the expiry of the view or of the map's policy, and else with
     * {@code otherwise}. Blocks until {@code deadlineNanos} at most if the node has yet to read the policy.
     */
    void putIn(Transaction transaction, Bytes storeKey, V value, Expiry otherwise, long deadlineNanos);

    /** Keeps reads from extending an expiry that a transaction has set explicitly. Blocks like {@link #putIn}. */
    void fixExpiryIn(Transaction transaction, Bytes storeKey, Expiry explicit, long deadlineNanos);

    /**
     * Records the read of a key for the map's policy, and returns the future for which the reader must wait. See
     * {@link io.elastickv.embedded.internal.shared.IdleExpiry}.
     *
     * @param expiresAt empty if the entry is absent or does not expire
     */
    CompletableFuture<Boolean> recordRead(Bytes storeKey, Optional<Instant> expiresAt);

    /**
     * Reports writes that may have added entries, so that a map with a size limit can evict old entries. The returned
     * future completes on the same executor as the futures of the store {@code by}.
     *
     * <p>The future completes with true when the map has enough room for further writes. The wait takes at most half of
     * the time until {@code deadlineNanos}, so that the caller can still meet its deadline. If that time runs out, the
     * future completes with false.
     */
    CompletableFuture<Boolean> written(Store by, int entries, long deadlineNanos);
}
