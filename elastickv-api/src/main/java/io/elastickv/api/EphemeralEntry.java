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
 * <p>The key of an ephemeral entry is an ordinary key that any node can read, watch, replace or delete. Only the value
 * that {@code putEphemeral} wrote is deleted automatically. If that value is later overwritten, the new value stays
 * when the entry ends.
 */
public interface EphemeralEntry extends AutoCloseable {
    /**
     * Returns the key of this entry.
     *
     * @return the key
     */
    Bytes key();

    /**
     * Returns a future that completes when this entry ends. The node never writes an ended entry again. An entry ends
     * in these cases:
     *
     * <ul>
     *   <li>The entry is closed.
     *   <li>The entry's lease is not renewed in time.
     *   <li>The node that wrote the entry stops.
     *   <li>The entry's value is replaced or deleted. The node notices this case at the next renewal of the lease.
     * </ul>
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
     * Deletes the key if the key still has this entry's value. This method never throws an exception. The deletion is
     * postponed while the cluster is unreachable, and while a transaction has locked the key. Closing an entry again
     * has no effect.
     */
    @Override
    void close();
}
