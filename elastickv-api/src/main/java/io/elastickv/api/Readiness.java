package io.elastickv.api;

import java.util.List;

/**
 * Reports whether a node has caught up with its shards and whether the node can be stopped safely.
 * {@link ClusterView#readiness} obtains this information from the leaders of all shards. The lists {@code missing} and
 * {@code needed} explain any negative result in human-readable sentences, each of which names what it is about, such as
 * a shard.
 *
 * <pre>{@code
 * Readiness readiness = node.cluster().readiness(node.name(), Duration.ofMillis(500));
 * int httpStatus = readiness.isReady() ? 200 : 503;
 * }</pre>
 *
 * @param node the name of the node that was checked
 * @param missing descriptions of the replicas or data that the node should have but does not have yet; empty if the
 *     node is ready
 * @param needed descriptions of the shards that could not continue if the node stopped, or restarted with an empty data
 *     directory; empty if the node may stop
 */
public record Readiness(String node, List<String> missing, List<String> needed) {

    /**
     * Creates an instance with unmodifiable copies of the lists.
     *
     * @param node the name of the node that was checked
     * @param missing descriptions of the replicas or data that the node should have but does not have yet; empty if the
     *     node is ready
     * @param needed descriptions of the shards that could not continue if the node stopped, or restarted with an empty
     *     data directory; empty if the node may stop
     */
    public Readiness {
        missing = List.copyOf(missing);
        needed = List.copyOf(needed);
    }

    /**
     * Returns whether the node has all the data that was written to the shards assigned to it. Those shards would then
     * lose no data even if this node's replicas were the only ones to survive.
     *
     * <p>The failure of another node does not by itself make this node unready, so this method is suitable for a
     * readiness probe. A node checks its own readiness by asking each shard's leader. While a shard has no leader, the
     * node reuses its previous result for that shard.
     *
     * <p>A node that checks itself also reports that it is not ready in two cases in which all its requests would fail.
     * In the first case, the node has stopped serving because of a failure. In the second case, the node is cut off: it
     * can reach none of the nodes that originally formed the cluster, and there is no shard for which it can reach a
     * majority of the replicas.
     *
     * @return {@code true} if {@link #missing()} is empty
     */
    public boolean isReady() {
        return missing.isEmpty();
    }

    /**
     * Returns whether the node can be stopped safely at this time. Stopping is safe if all shards can continue without
     * the node, and no data is lost even if the node restarts with an empty data directory. The result is never true if
     * a shard has no majority without the node, as in a cluster of one or two nodes.
     *
     * @return {@code true} if {@link #needed()} is empty
     */
    public boolean mayStop() {
        return needed.isEmpty();
    }
}
