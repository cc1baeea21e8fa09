package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * Receives the cluster's events as the local node observes them. The methods are called on the node's callback
 * executor, one event at a time. An exception from a method is logged and otherwise ignored.
 *
 * @deprecated Use {@link ClusterListener} instead.
 */
@Deprecated
public interface ClusterEvents {

    /**
     * Called when a shard has a new leader or has lost its leader.
     *
     * @param shard the ID of the shard
     * @param term the Raft term
     * @param leader the name of the node that leads the shard, or null if no leader is known
     */
    default void leaderChanged(int shard, long term, @Nullable String leader) {}

    /**
     * Called when a node becomes reachable.
     *
     * @param node the name of the node
     */
    default void nodeJoined(String node) {}

    /**
     * Called when a node becomes unreachable.
     *
     * @param node the name of the node
     */
    default void nodeLeft(String node) {}

    /**
     * Called when the state of a shard changes. There are three causes:
     *
     * <ul>
     *   <li>The shard starts serving requests.
     *   <li>The shard loses its leader.
     *   <li>The shard's replica on the local node fails.
     * </ul>
     *
     * @param shard the ID of the shard
     * @param state the new state
     */
    default void shardStateChanged(int shard, ShardInfo.State state) {}

    /**
     * Called on every node when a placement operation, such as a split or a replica move, starts.
     *
     * @param operation the operation and its reason
     */
    default void operationStarted(OperationInfo operation) {}

    /**
     * Called on every node when a placement operation ends.
     *
     * @param operation the operation, including its {@linkplain OperationInfo#outcome() outcome}
     */
    default void operationEnded(OperationInfo operation) {}

    /**
     * Called on every node when the cluster's members or settings change. The changes are:
     *
     * <ul>
     *   <li>A node joins the cluster or is removed.
     *   <li>The drain of a node (moving all its replicas to other nodes) starts or is cancelled.
     *   <li>The replication factor or the automation level changes.
     * </ul>
     *
     * @param what a human-readable description of the change
     */
    default void decided(String what) {}

    /**
     * Called when the local node has permanently stopped serving requests, for example because its disk failed. The
     * application should close the node.
     *
     * @param reason a description of the failure and of the remedy
     */
    default void nodeFailed(String reason) {}
}
