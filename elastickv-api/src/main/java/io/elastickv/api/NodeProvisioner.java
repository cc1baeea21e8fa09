package io.elastickv.api;

/**
 * Starts and stops nodes when the cluster needs more or fewer nodes. The application implements this interface and
 * passes the implementation, together with a {@link ScalingPolicy}, to the {@code scaling} method of the node builder.
 *
 * <p>Only one node at a time calls its provisioner: the leader of the catalog, which is the Raft group that stores the
 * cluster's metadata. The methods are called one at a time on that node's callback executor. Each method should start
 * the work and return without waiting for the work to finish. If a method throws an exception, the exception is logged
 * and the call is repeated later.
 *
 * <p>A call may also be repeated after a failover, so {@link #nodeReleased} must be idempotent.
 *
 * <p>{@link #addNodes} receives the number of nodes that are missing at that time, not counting nodes that are already
 * joining. The request is not repeated until {@link ScalingPolicy#cooldown()} has elapsed. Choose a cooldown that is
 * long enough for the requested nodes to start and join, or else the cluster requests those nodes again.
 */
public interface NodeProvisioner {

    /**
     * Starts new nodes that join the cluster.
     *
     * @param count the number of nodes to start, at least 1
     * @param reason a human-readable explanation, including the measurements that led to the request
     */
    void addNodes(int count, String reason);

    /**
     * Called when a node has been drained. The node has no replicas or leaderships and has been removed from the
     * cluster. The application should close the node, and may then delete its data directory and release its machine.
     *
     * @param node the name of the node
     */
    void nodeReleased(String node);
}
