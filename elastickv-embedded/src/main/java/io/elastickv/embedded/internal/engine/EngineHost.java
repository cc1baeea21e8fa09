package io.elastickv.embedded.internal.engine;

import io.elastickv.api.ClusterEvent;
import io.elastickv.embedded.internal.common.NodeAttributes;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.routing.UpgradeDelay;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The node as its {@link ConsensusEngine} sees it. The methods do not block, and are thread-safe unless they name a
 * thread. The engine must not report nodes, leaders or members before {@link ConsensusEngine#connect} is called.
 */
public interface EngineHost {

    /** Returns the time of this node's own clock, which the engine sends to other nodes. */
    long ownClockMillis();

    /** Returns whether this node has no memory left for more data. */
    boolean isFull();

    /** Records the status of another node. Only the clocks of members count toward the cluster's time. */
    void peerReported(String node, boolean member, long clockMillis, boolean full, Map<String, String> attributes);

    /** Forgets the status of a node that is no longer connected. */
    void peerLost(String node);

    /** Sends an event to the application's listeners. */
    void fire(ClusterEvent event);

    /** Publishes the event for a node's new attributes, if the application's attributes have changed. */
    default void attributesReceived(String node, Map<String, String> before, Map<String, String> now) {
        NodeAttributes.change(node, before, now).ifPresent(this::fire);
    }

    /** Tells a storage-less node the leader. Must be called on the event loop. */
    void leaderChanged(long term, @Nullable String leader);

    /** Tells a storage-less node the committed members. Must be called on the event loop. */
    void membersChanged(Configuration committed);

    /** Allows the node to send the commands of a cluster version that has become active. */
    void activated(int version);

    /** Returns the delay that the engine must keep informed, and must ask before it raises the version. */
    UpgradeDelay upgradeDelay();

    /** Runs a task on the event loop, or drops the task if the loop has ended. The task must not block. */
    void onLoop(Runnable task);

    /** Returns the threads for the engine's periodic and background tasks. */
    NodeThreads threads();

    /** Makes the node stop serving soon. Later requests fail with {@code reason}. */
    void fail(String reason);
}
