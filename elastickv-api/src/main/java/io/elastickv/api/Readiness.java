package io.elastickv.api;

import java.util.List;

/**
 * Reports whether a node has caught up with its shards, and whether the node can be stopped safely.
 * {@link ClusterView#readiness} obtains this information from the leaders of all shards.
 *
 * <p>If a readiness check fails, the lists {@code missing} and {@code needed} give the reasons as human-readable
 * sentences. Each sentence names its subject, such as a shard.
 *
 * <pre>{@code
 * Readiness readiness = node.cluster().readiness(node.name(), Duration.ofMillis(500));
 * int httpStatus = readiness.isReady() ? 200 : 503;
 * }</pre>
 *
 * @param node the name of the node that was checked
 * @param missing descriptions of the replicas or data that the node should have but does not have yet; empty if the
 *     node is ready
 * @param needed descriptions of the shards that depend on the node. A shard is listed if it could not continue after
 *     the node has stopped or has restarted with an empty data directory. The list is empty if the node may stop.
 */
public record Readiness(String node, List<String> missing, List<String> needed) {

    /**
     * Creates an instance with unmodifiable copies of the lists.
     *
     * @param node the name of the node that was checked
     * @param missing descriptions of the replicas or data that the node should have but does not have yet; empty if the
     *     node is ready
     * @param needed descriptions of the shards that could not continue without the node; empty if the node may stop.
     *     The check covers both the time while the node is down and the possibility that the node comes back without
     *     its data.
     */
    public Readiness {
        missing = List.copyOf(missing);
        needed = List.copyOf(needed);
    }

    /**
     * Returns whether the node has all the data of the shards that are assigned to the node. If the result is true,
     * those shards would lose no data even if all their other replicas were lost.
     *
     * <p>This method is suitable for a readiness probe, because the failure of another node does not make this node
     * unready. To check its own readiness, a node asks each shard's leader, "Have I caught up?" While a shard has no
     * leader, the node reuses the last answer that it received for that shard.
     *
     * <p>A node that checks its own readiness also reports "not ready" if all its requests would fail. There are two
     * such cases:
     *
     * <ul>
     *   <li>The node has stopped serving requests because of a failure.
     *   <li>The node is cut off from the cluster. It cannot reach any of the cluster's initial members, and it cannot
     *       reach a majority of the replicas in any shard.
     * </ul>
     *
     * <p>The second case applies only to a node that was added after the cluster had formed, and only after five
     * seconds of isolation. A disposable node is also unready during an {@linkplain ClusterStatus#outage outage}.
     *
     * @return {@code true} if {@link #missing()} is empty
     */
    public boolean isReady() {
        return missing.isEmpty();
    }

    /**
     * Returns whether the node can be stopped safely now. Stopping is safe if both of these conditions hold:
     *
     * <ul>
     *   <li>All shards can continue without the node.
     *   <li>No data is lost even if the node restarts with an empty data directory.
     * </ul>
     *
     * <p>If any shard needs the node for a majority, the node may not stop. In a cluster of one or two nodes, the
     * result is therefore always false.
     *
     * @return {@code true} if {@link #needed()} is empty
     */
    public boolean mayStop() {
        return needed.isEmpty();
    }
}
