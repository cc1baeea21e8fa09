package io.elastickv.api;

import java.util.Optional;

/**
 * Something that happened in the cluster. Later versions add kinds of events, so this type is not sealed: a listener
 * ignores those that it does not know. Changes of operations, members and settings are told on every node.
 */
public interface ClusterEvent {

    /** A shard has another leader, or none that is known. */
    record LeaderChanged(int shard, long term, Optional<String> leader) implements ClusterEvent {}

    /** A shard serves, lacks a leader, or its local replica failed. */
    record ShardStateChanged(int shard, ShardInfo.State state) implements ClusterEvent {}

    /** A node, member or not, is connected to the local one. */
    record NodeReachable(String node) implements ClusterEvent {}

    /** A node is not connected any more; a member stays one. */
    record NodeUnreachable(String node) implements ClusterEvent {}

    /** A node became a member. */
    record MemberAdded(String node, String address) implements ClusterEvent {}

    /** A member is ready for replicas, drains, or stays after all. */
    record MemberLifecycleChanged(String node, NodeInfo.Lifecycle before, NodeInfo.Lifecycle now)
            implements ClusterEvent {}

    /** A node is no member any more. */
    record MemberRemoved(String node) implements ClusterEvent {}

    /** Each shard is to have another number of replicas. */
    record ReplicationFactorChanged(int before, int now) implements ClusterEvent {}

    /** More or less is done to the placement without being asked. */
    record AutomationChanged(Automation before, Automation now) implements ClusterEvent {}

    /** Something is being done to the placement. */
    record OperationStarted(OperationInfo operation) implements ClusterEvent {}

    /** An operation has ended; {@link OperationInfo#outcome} says how. */
    record OperationEnded(OperationInfo operation) implements ClusterEvent {}

    /** The local node has stopped serving for good, and is to be closed; the reason says what to do. */
    record NodeFailed(String reason) implements ClusterEvent {}
}
