package io.elastickv.embedded.internal.shared;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The operations of a node that collections, queues, topics and the Redis adapter need in addition to the public API
 * (ADR 0057). Implementations are thread-safe, and no method blocks.
 *
 * <p>A parameter named {@code space} is one of the spaces of {@link HiddenKeys}, or {@link HiddenKeys#VISIBLE} for the
 * keys that are not hidden. Keys in results are complete store keys. Operations on a hidden space need cluster version
 * 3.
 */
public interface NodeInternals {
    /** The maximum number of keys that a {@link #call} may use across slots. */
    int MAX_CALL_KEYS = 100_000;

    /** The maximum total size of the keys and values that a {@link #call} may write. */
    int MAX_CALL_BYTES = 16 << 20;

    /** A node that offers the internal operations. */
    interface Provider {
        NodeInternals internals();
    }

    /**
     * Returns the internal operations of a node, which may be a {@link Wrapper}.
     *
     * @throws UnsupportedOperationException if Elastickv did not create the node
     */
    static NodeInternals of(ElastickvNode node) {
        return find(node)
                .orElseThrow(() -> new UnsupportedOperationException("the node of type "
                        + node.getClass().getName() + " does not support collections, queues and topics;"
                        + " pass the node that Elastickv created"));
    }

    /** Returns the internal operations of a node, or an empty optional if Elastickv did not create the node. */
    static Optional<NodeInternals> find(ElastickvNode node) {
        return Wrapper.unwrap(node) instanceof Provider provider ? Optional.of(provider.internals()) : Optional.empty();
    }

    /**
     * Returns the node's store in a form that completes futures on the node's event loops, which saves a handover to a
     * callback thread. The dependent stages must be short, must not block and must not run the application's code.
     */
    AsyncKeyValueStore directStore();

    /** Reads a key linearizably on the calling thread. Returns null unless a read lease permits that (ADR 0088). */
    @SuppressWarnings("NullableOptional") // An empty optional is an absent key.
    @Nullable
    Optional<VersionedValue> getUnderLease(Bytes key);

    /**
     * Like {@link #getUnderLease}, for a consistent snapshot of a few keys. Also returns null if the values exceed
     * {@code maxBytes}.
     */
    @Nullable
    Map<Bytes, VersionedValue> snapshotUnderLease(List<Bytes> keys, long maxBytes);

    /** Returns a key's remaining time to live if the key has one and a read lease covers the key, or else zero. */
    Duration timeToLiveUnderLease(Bytes key);

    /** Returns the node's queue for extending the expiry of entries that were read. */
    Optional<ExpiryChecks> expiryChecks();

    /** Returns the node's record of the map policies that are borrowed. */
    Optional<BorrowedPolicies> borrowedPolicies();

    /** The operations of a transaction that only this project's modules use. */
    interface InternalTransaction {
        /** See {@link NodeInternals#allowOnFullNode}. */
        void allowOnFullNode();

        /**
         * Runs code that reads many keys one after another, without a request for each key (ADR 0060).
         *
         * <p>The code may run several times. Every run but the last may see wrong data, and its result, exception and
         * writes are discarded. The last run sees only the transaction's snapshot. The code must let all exceptions of
         * the transaction propagate, and must call {@link #step} in every loop that wrong data could make endless.
         */
        default <T> T withBatchedReads(Supplier<T> code) {
            return code.get();
        }

        /** Lets {@link #withBatchedReads} end a run that has seen wrong data and no longer reads new keys. */
        default void step() {}
    }

    /**
     * Lets a transaction commit even if the memory of a node is full. A full node refuses a transaction that makes the
     * data grow, but consuming data can need a little memory at first. Operations that remove or consume data therefore
     * call this method, so that applications can still free memory.
     */
    static void allowOnFullNode(Transaction transaction) {
        if (transaction instanceof InternalTransaction internal) {
            internal.allowOnFullNode();
        }
    }

    /** Returns whether this node knows that the cluster has activated the feature. */
    boolean isActive(ClusterFeature feature);

    /** Returns a future that completes when the feature is active, or fails after a timeout. */
    CompletableFuture<?> whenActive(ClusterFeature feature);

    /** Returns whether {@link ClusterFeature#COLLECTIONS} is active. */
    default boolean supportsCollections() {
        return isActive(ClusterFeature.COLLECTIONS);
    }

    /**
     * Returns a future that completes when the version of a key differs from {@code version}. The future may also
     * complete although the version is unchanged. The wait has no timeout and continues across leader changes, splits
     * and merges. Cancelling the future ends the wait. The future fails if the node is closed.
     *
     * @param version the version that the caller has seen, or 0 if the key was absent
     */
    CompletableFuture<@Nullable Void> awaitChange(Bytes key, long version);

    /**
     * Calls a registered transaction function like {@code Functions.transactAsync}, but with the given timeout and with
     * the limits {@link #MAX_CALL_KEYS} and {@link #MAX_CALL_BYTES}. Until cluster version 3 is active, the limits of
     * the public API apply.
     */
    CompletableFuture<Bytes> call(String function, List<Bytes> keys, Bytes argument, Duration timeout);

    /**
     * Like {@link #call}, for a call that is expected only to read. The function runs on this node if read leases cover
     * the keys.
     */
    CompletableFuture<Bytes> callReading(String function, List<Bytes> keys, Bytes argument, Duration timeout);

    /** Returns the number of keys in a space. The number may include expired keys that have not been removed yet. */
    CompletableFuture<Long> size(byte space);

    /** Returns the next keys of a space. The cursor and the limit have the same meaning as in the store's scan. */
    CompletableFuture<ScanPage> scan(byte space, ScanCursor cursor, int limit);

    /** Returns a random key of a space, or an empty optional if the space is empty. */
    CompletableFuture<Optional<Bytes>> randomKey(byte space);

    /**
     * Removes all keys of a space, and no other keys. Clearing {@link HiddenKeys#VISIBLE} also works before cluster
     * version 3 is active, but then deletes the keys one by one.
     */
    CompletableFuture<@Nullable Void> clear(byte space);
}
