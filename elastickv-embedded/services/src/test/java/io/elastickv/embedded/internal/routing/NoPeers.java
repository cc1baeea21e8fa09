package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcHandler;

/** The network of a node that has no peers. */
final class NoPeers implements Rpc {

    @Override
    public void register(int method, RpcHandler handler) {}

    @Override
    public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        throw new AssertionError("called " + peer);
    }

    @Override
    public boolean reaches(String peer) {
        return false;
    }
}
