package io.elastickv.api;

import java.util.Map;

/**
 * Describes a node of the cluster.
 *
 * @param name the name of the node
 * @param address the address at which other nodes reach the node, as {@code host:port}
 * @param member whether the node stores data; a storage-less node only routes operations
 * @param state whether the node is connected to the local node
 * @param attributes an unmodifiable map of the attributes that the node has published with
 *     {@link ClusterView#setAttribute}
 * @param zone the zone of the node, or empty if no zone is configured. A zone is a group of nodes that can fail
 *     together, such as a rack or a data center.
 * @param lifecycle whether the node is joining, active or draining; {@link Lifecycle#STORAGELESS} if the node stores no
 *     data
 */
public record NodeInfo(
        String name,
        String address,
        boolean member,
        State state,
        Map<String, String> attributes,
        String zone,
        Lifecycle lifecycle)
        implements ClusterStatus.Node {

    /**
     * Creates the description of a node without a zone. The lifecycle stage is {@link Lifecycle#ACTIVE} for a member
     * and {@link Lifecycle#STORAGELESS} otherwise.
     *
     * @param name the name of the node
     * @param address the address at which other nodes reach the node, as {@code host:port}
     * @param member whether the node stores data
     * @param state whether the node is connected to the local node
     * @param attributes the attributes that the node has published
     */
    public NodeInfo(String name, String address, boolean member, State state, Map<String, String> attributes) {
        this(name, address, member, state, attributes, "", member ? Lifecycle.ACTIVE : Lifecycle.STORAGELESS);
    }

    /** The state of the connection between the local node and a node. */
    public enum State {
        /** The local node has recently received messages from the node. */
        UP,
        /** The local node has not recently received messages from the node. */
        DOWN
    }

    /** The stages of a node's membership in the cluster. */
    public enum Lifecycle {
        /** The node has been admitted but is not yet ready to receive replicas. */
        JOINING,
        /** The node stores replicas or is ready to receive replicas. */
        ACTIVE,
        /** The node's replicas are being moved to other nodes, so that the node can leave the cluster. */
        DRAINING,
        /**
         * The node stores no data. Either the node was started without storage, or all its replicas have been moved to
         * other nodes (the node was drained). A drained node may be stopped.
         */
        STORAGELESS
    }
}
