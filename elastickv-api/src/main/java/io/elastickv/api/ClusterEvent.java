package io.elastickv.api;

import java.util.Map;
import java.util.Optional;

/**
 * An event in the cluster, as delivered to a {@link ClusterListener}. Every node delivers the events about members,
 * settings and placement operations (such as shard splits and replica moves).
 *
 * <p>This interface is not sealed, because later releases may add kinds of events. A listener should ignore events of
 * kinds that it does not know.
 */
public interface ClusterEvent {

    /**
     * A shard has a new leader, or has lost its leader.
     *
     * @param shard the ID of the shard
     * @param term the Raft term
     * @param leader the name of the node that leads the shard, or empty if no leader is known
     */
    record LeaderChanged(int shard, long term, Optional<String> leader) implements ClusterEvent {}

    /**
     * The state of a shard has changed. This event has three causes:
     *
     * <ul>
     *   <li>The shard has started serving requests.
     *   <li>The shard has lost its leader.
     *   <li>The shard's replica on the local node has failed.
     * </ul>
     *
     * @param shard the ID of the shard
     * @param state the new state
     */
    record ShardStateChanged(int shard, ShardInfo.State state) implements ClusterEvent {}

    /**
     * A node has connected to the local node. The connecting node is either a cluster member, which stores data, or a
     * storage-less node, which only sends requests.
     *
     * @param node the name of the node
     */
    record NodeReachable(String node) implements ClusterEvent {}

    /**
     * A node has lost its connection to the local node. An unreachable member remains a member.
     *
     * @param node the name of the node
     */
    record NodeUnreachable(String node) implements ClusterEvent {}

    /**
     * The local node has learned of new attributes of a node, which may be the local node. Changes in quick succession
     * may be combined. For events that are the same on all nodes, use {@link Members#listen}.
     *
     * @param node the name of the node
     * @param attributes the node's attributes, without the library's own, whose names start with {@code elastickv.}
     */
    record AttributesChanged(String node, Map<String, String> attributes) implements ClusterEvent {}

    /**
     * A node has become a member of the cluster.
     *
     * @param node the name of the node
     * @param address the node's address as {@code host:port}
     */
    record MemberAdded(String node, String address) implements ClusterEvent {}

    /**
     * A cluster member has entered another stage of its lifecycle. For example, the member has become ready to receive
     * replicas. Other examples are the start and the cancellation of a drain, which moves all replicas off the member.
     *
     * @param node the name of the node
     * @param before the previous stage
     * @param now the new stage
     */
    record MemberLifecycleChanged(String node, NodeInfo.Lifecycle before, NodeInfo.Lifecycle now)
            implements ClusterEvent {}

    /**
     * A node has been removed from the cluster's members.
     *
     * @param node the name of the node
     */
    record MemberRemoved(String node) implements ClusterEvent {}

    /**
     * The number of replicas that each shard should have has changed.
     *
     * @param before the previous replication factor
     * @param now the new replication factor
     */
    record ReplicationFactorChanged(int before, int now) implements ClusterEvent {}

    /**
     * The automation level has changed.
     *
     * @param before the previous level
     * @param now the new level
     */
    record AutomationChanged(Automation before, Automation now) implements ClusterEvent {}

    /**
     * A placement operation, such as a split or a replica move, has started.
     *
     * @param operation the operation
     */
    record OperationStarted(OperationInfo operation) implements ClusterEvent {}

    /**
     * A placement operation has ended.
     *
     * @param operation the operation, including its {@linkplain OperationInfo#outcome() outcome}
     */
    record OperationEnded(OperationInfo operation) implements ClusterEvent {}

    /**
     * The local node has permanently stopped serving requests. The application should close the node.
     *
     * @param reason a description of the failure and of the remedy
     */
    record NodeFailed(String reason) implements ClusterEvent {}

    /**
     * The local node, which is disposable, cannot reach a majority of some shard's replicas, or finds all instances of
     * its cluster gone. The node reports that it is not ready until {@link MajorityRestored}.
     *
     * @param description what is missing, and how to continue
     */
    record MajorityLost(String description) implements ClusterEvent {}

    /** The situation that {@link MajorityLost} reported has ended. */
    record MajorityRestored() implements ClusterEvent {}

    /**
     * A cluster of disposable nodes has continued from its best remaining copy, so acknowledged writes may be missing.
     *
     * @param description which instances were lost, and from which copy the cluster has continued
     */
    record LossAccepted(String description) implements ClusterEvent {}
}
