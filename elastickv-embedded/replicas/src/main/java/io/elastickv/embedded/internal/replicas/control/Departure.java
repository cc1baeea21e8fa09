package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.replicas.replica.LocalGroups;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;

/**
 * Announces to the other nodes that this node is closing. The announcement is sent before this node hands over its Raft
 * leaderships. Without the announcement, the placement driver, which balances the leaders, would move the leaderships
 * back to this node while the node is still reachable.
 *
 * <p>A node of an earlier release ignores the announcement that this node is closing, and may try to transfer a Raft
 * leadership to this node. The attempt does no harm, because a leader always asks its intended successor first, and a
 * closing node refuses. This class is thread-safe.
 */
public final class Departure {

    private static final RpcMethod<Boolean> LEAVING = RpcMethod.confirmed(RpcMethods.LEAVING, 1_000_000_000L);
    private static final byte[] NOTHING = {};

    private final Peers peers;
    private final Rpc rpc;
    private final ControlProtocol control;

    /** Registers the handler for the announcements of other nodes. */
    public Departure(Peers peers, LocalGroups groups, Rpc rpc, ControlProtocol control) {
        this.peers = peers;
        this.rpc = rpc;
        this.control = control;
        rpc.register(RpcMethods.LEAVING, (from, payload, responder) -> {
            peers.leaves(from);
            groups.peerLeaves(from);
            responder.reply(NOTHING);
        });
    }

    /** Refuses all further leadership transfers to this node, and notifies all reachable peers. */
    public void begin() {
        control.refuseLeaderships();
        for (String peer : peers.others()) {
            // A peer that misses the announcement either does not support it, or will soon notice by itself that this
            // node has closed.
            LEAVING.send(rpc, peer, NOTHING);
        }
    }
}
