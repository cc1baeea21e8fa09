package io.elastickv.api;

import java.util.concurrent.CompletableFuture;

/**
 * A value that the cluster deletes when the node that wrote the value closes or dies. Obtain an instance from
 * {@link Coordination#putEphemeral}. Implementations are thread-safe.
 *
 * <pre>{@code
 * EphemeralEntry presence =
 *         node.coordination().putEphemeral(Bytes.utf8("workers/" + node.name()), Bytes.utf8("10.0.0.7:8080"));
 * }</pre>
 *
 * <p>The key is an ordinary key that any node can read, watch, replace or delete. Only the written value is ephemeral.
 * A value that is written to the key later is never deleted on behalf of this entry.
 */
public interface EphemeralEntry extends AutoCloseable {
    /**
     * Returns the key of this entry.
     *
     * @return the key
     */
    Bytes key();

    /**
     * Returns a future that signals the end of this entry. An entry ends when it is closed, when its lease is not
     * renewed in time, or when its node stops. An entry also ends at the first renewal after its value has been
     * replaced or deleted. The node does not write an ended entry again.
     *
     * @return a future that completes when the entry has ended
     */
    CompletableFuture<Void> ended();

    /**
     * Like {@link #close}, but does not block.
     *
     * @return a future that completes when {@link #close} would return, and that never fails
     */
    CompletableFuture<Void> closeAsync();

    /**
     * Deletes the key if the key still has this entry's value. This method never throws an exception. If the cluster
     * cannot be reached or a transaction has locked the key, the key is deleted later. Closing an entry again has no
     * effect.
     */
    @Override
    void close();
}
