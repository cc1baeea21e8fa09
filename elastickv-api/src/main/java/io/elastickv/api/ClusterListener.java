package io.elastickv.api;

/**
 * Receives the cluster's events as the local node observes them. Register a listener with
 * {@link ClusterView#subscribe}.
 *
 * <pre>{@code
 * ClusterListener.Registration registration = node.cluster().subscribe(event -> {
 *     if (event instanceof ClusterEvent.NodeFailed failed) {
 *         System.err.println(failed.reason());
 *     }
 * });
 * }</pre>
 */
@FunctionalInterface
public interface ClusterListener {

    /**
     * Handles an event. This method is called on the node's callback executor, one event at a time and in order. An
     * exception from this method is logged and otherwise ignored.
     *
     * @param event the event
     */
    void onEvent(ClusterEvent event);

    /** The subscription of a listener. Close the registration to unsubscribe. */
    interface Registration extends AutoCloseable {
        /**
         * Unsubscribes the listener. An event that is already being delivered may still arrive. Closing a registration
         * again has no effect.
         */
        @Override
        void close();
    }
}
