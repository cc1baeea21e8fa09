package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;

/**
 * The entry for one data-storing node in the catalog (the cluster's metadata). The entry does not say whether the node
 * is reachable. Reachability is something that nodes observe, and the catalog stores only decisions.
 *
 * @param name the node's name
 * @param host the host at which other nodes connect to the node
 * @param port the port at which other nodes connect to the node
 * @param nodeId the identity of the data directory with which the node joined
 * @param zone the node's failure domain, or an empty string if none is configured
 * @param joinedMillis the time at which the node joined, in milliseconds since 1970, or 0 for an initial member; the
 *     value never changes
 * @param lifecycle whether the node is joining, active or draining
 * @param sinceMillis the time at which {@code lifecycle} last changed
 * @param refusedMillis the time at which an operation last failed because of this node, or {@link ShardStamps#NEVER}
 */
public record CatalogNode(
        String name,
        String host,
        int port,
        String nodeId,
        String zone,
        long joinedMillis,
        NodeState.Lifecycle lifecycle,
        long sinceMillis,
        long refusedMillis) {

    /** Returns the record for an initial member of the cluster. */
    static CatalogNode formed(Member member) {
        return new CatalogNode(
                member.name(),
                member.host(),
                member.port(),
                member.nodeId(),
                "",
                0,
                NodeState.Lifecycle.ACTIVE,
                0,
                ShardStamps.NEVER);
    }

    /** Returns this node as a member of a {@link ClusterLayout}. */
    public Member toMember() {
        return new Member(name, host, port, nodeId, joinedMillis);
    }

    public CatalogNode with(NodeState.Lifecycle other, long millis) {
        return new CatalogNode(name, host, port, nodeId, zone, joinedMillis, other, millis, refusedMillis);
    }

    public CatalogNode withZone(String other) {
        return new CatalogNode(name, host, port, nodeId, other, joinedMillis, lifecycle, sinceMillis, refusedMillis);
    }

    public CatalogNode at(String otherHost, int otherPort) {
        return new CatalogNode(
                name, otherHost, otherPort, nodeId, zone, joinedMillis, lifecycle, sinceMillis, refusedMillis);
    }

    public CatalogNode refused(long millis) {
        return new CatalogNode(name, host, port, nodeId, zone, joinedMillis, lifecycle, sinceMillis, millis);
    }
}
