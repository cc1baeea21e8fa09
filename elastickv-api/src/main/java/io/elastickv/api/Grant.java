package io.elastickv.api;

import java.util.concurrent.CompletableFuture;

/**
 * A lock or permits that were granted. Its node renews the lease until it is closed. Not bound to a thread;
 * thread-safe.
 */
public interface Grant extends AutoCloseable {
    /** What shows others that this is the holder. */
    Fence fence();

    /**
     * Whether the lease lasts by this node's clock. It may end before the caller acts on that: only the fence is
     * certain.
     */
    boolean isHeld();

    /** Completes when it is held no more: closed, not renewed in time, or its node has ended. */
    CompletableFuture<Void> ended();

    /** Gives it back. Never throws: if the cluster is not reached, it ends with its lease. Idempotent. */
    @Override
    void close();
}
