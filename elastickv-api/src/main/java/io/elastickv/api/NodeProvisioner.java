package io.elastickv.api;

/**
 * Starts and stops nodes when the cluster needs more or fewer nodes. The application implements this interface and
 * passes the implementation, together with a {@link ScalingPolicy}, to the {@code scaling} method of the node builder.
 *
 * <p>Only one node at a time calls its provisioner. That node is the leader of the catalog, the Raft group that stores
 * the cluster's metadata.
 *
 * <p>The methods of a provisioner are called one at a time, on the node's callback executor. Each method should start
 * the work and return without waiting for the result. If a method throws an exception, the exception is logged and the
 * call is repeated later.
 *
 * <p>A call may also be repeated after a failover, so {@link #nodeReleased} must be idempotent.
 *
 * <p>{@link #addNodes} receives the number of nodes that are currently missing. Nodes that are already joining do not
 * count as missing. If nodes are still missing after {@link ScalingPolicy#cooldown()}, the cluster requests them again.
 * To avoid duplicate requests, choose a cooldown that gives new nodes enough time to start and join.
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
     * Called when a node has been drained. All replicas and leaderships have been moved off the node, and the node has
     * been removed from the cluster. The application should close the node. Afterwards, the application may delete the
     * node's data directory and release the machine.
     *
     * @param node the name of the node
     */
    void nodeReleased(String node);
}
