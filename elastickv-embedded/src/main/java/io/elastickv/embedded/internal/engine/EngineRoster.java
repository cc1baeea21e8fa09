package io.elastickv.embedded.internal.engine;

import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.internal.node.base.Location;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.util.List;
import java.util.Map;

/**
 * The nodes that an engine knows. The <em>view</em> is the set of connected nodes, which regularly send each other
 * their status. All methods are thread-safe.
 */
public interface EngineRoster {

    /**
     * Returns the members according to the latest committed member change. Until the cluster has formed, returns the
     * founding members instead.
     */
    List<String> members();

    /** Records the committed members. */
    void membersChanged(Configuration committed);

    /** Returns whether the node is this node, or is in the view and has sent its status. */
    boolean isUp(String node);

    /** Returns this node and the nodes for which {@link #isUp} is true. */
    List<String> up();

    /** Returns whether a node in the view has reported that it stores no data. */
    boolean isStorageless(String node);

    /** Returns a node's address as {@code host:port}, or an empty string if the node has not been seen. */
    String address(String node);

    /** Returns where a node runs, or {@link Location#UNKNOWN} if the node is not up. */
    Location location(String node);

    /** Returns the members and the other connected nodes, ordered by name. */
    List<NodeInfo> nodes();

    /** Returns the highest cluster version that each connected node supports. */
    Map<String, Integer> versions();

    /** Returns the live map of the attributes that this node sends with its status. */
    Map<String, String> attributes();

    /** Sends this node's status to all nodes in the view. */
    void broadcast();

    /** Tells an operator why a node may not be answering the leader, and what to do. */
    String explainSilence(String node);
}
