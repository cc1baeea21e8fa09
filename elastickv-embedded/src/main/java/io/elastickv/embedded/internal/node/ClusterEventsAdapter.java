package io.elastickv.embedded.internal.node;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterEvents;
import io.elastickv.api.ClusterListener;
import io.elastickv.api.NodeInfo;

/**
 * Forwards events to a listener of the deprecated type {@link ClusterEvents}. Two adapters for the same listener are
 * equal, which allows the listener to be removed.
 */
@SuppressWarnings("deprecation")
record ClusterEventsAdapter(ClusterEvents listener) implements ClusterListener {

    @Override
    public void onEvent(ClusterEvent event) {
        if (event instanceof ClusterEvent.LeaderChanged e) {
            listener.leaderChanged(e.shard(), e.term(), e.leader().orElse(null));
        } else if (event instanceof ClusterEvent.ShardStateChanged e) {
            listener.shardStateChanged(e.shard(), e.state());
        } else if (event instanceof ClusterEvent.NodeReachable e) {
            listener.nodeJoined(e.node());
        } else if (event instanceof ClusterEvent.NodeUnreachable e) {
            listener.nodeLeft(e.node());
        } else if (event instanceof ClusterEvent.OperationStarted e) {
            listener.operationStarted(e.operation());
        } else if (event instanceof ClusterEvent.OperationEnded e) {
            listener.operationEnded(e.operation());
        } else if (event instanceof ClusterEvent.NodeFailed e) {
            listener.nodeFailed(e.reason());
        } else if (event instanceof ClusterEvent.MemberAdded e) {
            listener.decided("node " + e.node() + " joins at " + e.address());
        } else if (event instanceof ClusterEvent.MemberLifecycleChanged e) {
            listener.decided("node " + e.node() + " " + verb(e));
        } else if (event instanceof ClusterEvent.MemberRemoved e) {
            listener.decided("node " + e.node() + " is a member no more");
        } else if (event instanceof ClusterEvent.ReplicationFactorChanged e) {
            listener.decided("each shard has " + e.now() + " replicas, it had " + e.before());
        } else if (event instanceof ClusterEvent.AutomationChanged e) {
            listener.decided("automation is " + e.now() + ", it was " + e.before());
        }
    }

    private static String verb(ClusterEvent.MemberLifecycleChanged change) {
        return switch (change.now()) {
            case ACTIVE -> change.before() == NodeInfo.Lifecycle.DRAINING ? "stays" : "has joined";
            case DRAINING -> "drains";
            default -> "joins";
        };
    }
}
