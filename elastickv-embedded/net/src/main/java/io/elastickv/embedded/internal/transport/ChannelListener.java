package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;
import java.util.Set;

/**
 * Receives the network events and the group messages of a node.
 *
 * <p>The listener's methods are called on transport threads and event loops. Each method must return quickly and must
 * not block, because all other traffic from the same peer waits during the call. If a method throws, the exception is
 * counted and logged, and the transport continues.
 */
public interface ChannelListener {
    /**
     * Called when a message for a Raft group arrives. Messages may be lost, duplicated or reordered, but are never
     * delivered partially.
     *
     * @param from the sender's node name
     * @param groupId the group that the message is for
     * @param payload a read-only buffer at position 0, which is valid only during this call
     */
    void groupMessage(String from, int groupId, ByteBuffer payload);

    /**
     * Called when JGroups has installed a view, which is its list of the connected processes. A node that restarted
     * between two views is in both {@code left} and {@code joined}.
     *
     * @param joined the names that are new in the view
     * @param left the names that have left the view
     * @param members all names in the view, including this node and storage-less members
     */
    void viewChanged(Set<String> joined, Set<String> left, Set<String> members);

    /**
     * Called when the failure detector finds that a peer has become reachable or unreachable. For each peer,
     * {@code reachable} is {@code true} in the first call and then alternates. A peer that has restarted is reported
     * first as unreachable and then as reachable. All calls come from the same thread.
     */
    void peerReachable(String peer, boolean reachable);

    /**
     * Called when a node of another cluster sends frames to this node. Repeated periodically while the frames keep
     * arriving.
     */
    default void foreignNodeSeen(PeerAddress address) {}

    /**
     * Called when another process in the cluster uses the same node name as this node. The method is called for each
     * frame (batch of messages) from that process.
     */
    default void duplicateNodeSeen(PeerAddress address) {}
}
