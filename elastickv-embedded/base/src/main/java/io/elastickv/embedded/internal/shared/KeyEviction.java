package io.elastickv.embedded.internal.shared;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The service of a node that deletes keys of Redis clients when memory runs low (ADR 0072). Implementations are
 * thread-safe, and no method blocks.
 */
public interface KeyEviction {

    /** A node that can evict keys. */
    interface Provider {
        KeyEviction eviction();
    }

    /** The service of a node that Elastickv did not create. Such a node evicts nothing. */
    KeyEviction UNAVAILABLE = new KeyEviction() {
        @Override
        public EvictionPolicy policy() {
            return EvictionPolicy.NONE;
        }

        @Override
        public void configure(EvictionPolicy policy) {
            if (policy != EvictionPolicy.NONE) {
                throw new InvalidRequestException(
                        InvalidRequestException.Reason.UNSUPPORTED,
                        "this node cannot evict keys; pass the node that Elastickv created to the Redis adapter");
            }
        }

        @Override
        public CompletableFuture<@Nullable Void> change(EvictionPolicy policy) {
            return CompletableFuture.runAsync(() -> configure(policy), Runnable::run);
        }

        @Override
        public CompletableFuture<Boolean> recall() {
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public void touch(Bytes key) {}

        @Override
        public int minMarkedBytes() {
            return Integer.MAX_VALUE;
        }

        @Override
        public long evictedKeys() {
            return 0;
        }
    };

    /** Returns the service of a node, which may be a {@link Wrapper}. */
    static KeyEviction of(ElastickvNode node) {
        return Wrapper.unwrap(node) instanceof Provider provider ? provider.eviction() : UNAVAILABLE;
    }

    /** Returns the cluster's policy, as far as this node knows it. */
    EvictionPolicy policy();

    /** Sets the cluster's policy in the background. Eviction begins when cluster version 4 is active. */
    void configure(EvictionPolicy policy);

    /**
     * Sets and stores the cluster's policy, and waits until the connected nodes have adopted it. The future fails if
     * the policy evicts keys and cluster version 4 does not become active.
     */
    CompletableFuture<@Nullable Void> change(EvictionPolicy policy);

    /** Adopts the policy that {@link #change} has stored. The future never fails. */
    CompletableFuture<Boolean> recall();

    /** Records that a Redis client has used a store key. This method is fast enough for an event loop. */
    void touch(Bytes key);

    /** Returns the length from which the values that Redis clients write must get eviction marks. */
    int minMarkedBytes();

    /** Returns the number of keys that the nodes of the cluster have evicted since they started. */
    long evictedKeys();
}
