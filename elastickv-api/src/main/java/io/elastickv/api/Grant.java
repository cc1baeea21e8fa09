package io.elastickv.api;

import java.util.concurrent.CompletableFuture;

/**
 * A lock or a number of permits that has been acquired from a {@link DistributedSemaphore}. The node renews the grant's
 * lease until the grant is closed. A grant is not tied to a thread, and implementations are thread-safe.
 */
public interface Grant extends AutoCloseable {
    /**
     * Returns the fencing token with which the holder proves to other systems that it holds this grant.
     *
     * @return the fence
     */
    Fence fence();

    /**
     * Returns whether this grant is still held, according to this node's clock. The lease may expire before the caller
     * acts on the result. For a reliable check, pass the {@linkplain #fence fencing token} to the resource that this
     * grant protects, and have that resource verify the token.
     *
     * @return {@code true} if the grant is open and its lease has not expired
     */
    boolean isHeld();

    /**
     * Returns a future that signals the end of this grant. A grant ends when it is closed, when its lease is not
     * renewed in time, when its lock is {@linkplain ClusterAdmin#forceRelease forced open}, or when its node stops.
     *
     * @return a future that completes when the grant has ended
     */
    CompletableFuture<Void> ended();

    /**
     * Releases the lock or permits. This method never throws an exception. If the cluster cannot be reached within the
     * request timeout, this method returns, and the node repeats the release in the background. Closing a grant again
     * has no effect.
     */
    @Override
    void close();

    /**
     * Like {@link #close}, but does not block.
     *
     * @return a future that completes when {@link #close} would return, and that never fails
     */
    default CompletableFuture<Void> closeAsync() {
        return CompletableFuture.runAsync(this::close);
    }
}
