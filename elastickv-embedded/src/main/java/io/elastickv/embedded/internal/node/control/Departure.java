package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.replica.LocalGroups;
import io.elastickv.embedded.internal.transport.NodeRpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;

/**
 * A node that is being closed says so before it hands its leaderships over, or the placement would hand them back to it
 * while it can still be reached. Nodes that do not understand it are told anyway, by what they ask before they hand
 * anything over. Thread-safe.
 */
public final class Departure {

    /** RPC method: the node that calls is being closed; nothing is answered. */
    private static final int METHOD_LEAVING = 19;

    private static final long TIMEOUT_NANOS = 1_000_000_000L;
    private static final byte[] NOTHING = {};

    private final Peers peers;
    private final NodeRpc rpc;
    private final ControlProtocol control;

    /** Registers what it hears. */
    public Departure(Peers peers, LocalGroups groups, NodeRpc rpc, ControlProtocol control) {
        this.peers = peers;
        this.rpc = rpc;
        this.control = control;
        rpc.register(METHOD_LEAVING, (from, payload, responder) -> {
            peers.leaves(from);
            groups.peerLeaves(from);
            responder.reply(NOTHING);
        });
    }

    /** From now on this node is given nothing; tells all that can be reached. */
    public void begin() {
        control.refuseLeaderships();
        for (String peer : peers.others()) {
            rpc.call(peer, METHOD_LEAVING, NOTHING, TIMEOUT_NANOS, new RpcCallback() {
                @Override
                public void success(ByteBuffer answer) {
                    // It knows.
                }

                @Override
                public void failure(RpcFailure failure) {
                    // It does not understand, or sees for itself in a moment.
                }
            });
        }
    }
}
