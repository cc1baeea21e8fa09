package io.elastickv.api;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * This node's candidacy in a leader election, as returned by {@link Coordination#elect}. The candidacy lasts until you
 * close this object. If the node loses the leadership before then, the node automatically becomes a candidate again.
 * Implementations are thread-safe.
 *
 * <pre>{@code
 * Election election = node.coordination().elect("scheduler", new Election.Listener() {
 *     public void elected(Fence fence) {
 *         // Start the leader's work on another thread.
 *     }
 *
 *     public void deposed() {
 *         // Stop the leader's work.
 *     }
 * });
 * }</pre>
 */
public interface Election extends AutoCloseable {
    /**
     * Receives a call when this node gains or loses the leadership. Calls of {@code elected} and {@code deposed}
     * alternate. The calls run on the node's threads, one at a time. If a call throws an exception, the node gives up
     * the leadership. While {@code elected} keeps throwing, the pause before the next candidacy grows to 5 seconds.
     */
    @FunctionalInterface
    interface Listener {
        /**
         * Called when this node becomes the leader. Start the leader's work on another thread and return promptly,
         * because {@link #deposed} cannot be called until this method has returned.
         *
         * @param fence the fence that proves this leadership
         */
        void elected(Fence fence);

        /**
         * Called when this node stops being the leader. If this node stops leading because its {@code Election} was
         * closed, the next leader is elected only after this method has returned.
         */
        default void deposed() {}
    }

    /**
     * Returns the fencing token of this node's current leadership. As with {@link Grant#isHeld}, the leadership may end
     * immediately after this check.
     *
     * @return the fence, or an empty optional if this node is not the leader
     */
    Optional<Fence> leadership();

    /**
     * Withdraws from the election, gives up the leadership if this node is the leader, and waits for the listener to
     * return. Closing an election again has no effect. After an interrupt, this method waits for at most the node's
     * request timeout, and leaves the interrupt status set.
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
