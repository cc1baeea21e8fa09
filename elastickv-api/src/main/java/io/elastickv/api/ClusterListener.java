package io.elastickv.api;

/** Told what happens in the cluster, as the local node sees it: see {@link ClusterView#subscribe}. */
@FunctionalInterface
public interface ClusterListener {

    /**
     * Called on the node's callback executor, one event at a time and in order; an exception is logged and otherwise
     * ignored.
     */
    void onEvent(ClusterEvent event);

    /** A listener's subscription. */
    interface Registration extends AutoCloseable {
        /** Ends it; an event that is being delivered may still arrive. Idempotent. */
        @Override
        void close();
    }
}
