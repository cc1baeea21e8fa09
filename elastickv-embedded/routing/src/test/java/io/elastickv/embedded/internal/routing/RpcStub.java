package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcHandler;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.util.function.BiConsumer;

/** A transport that passes requests and handlers to a test, and for which all nodes are reachable. */
record RpcStub(RpcSender<String> calls, BiConsumer<Integer, RpcHandler> handlers) implements Rpc {

    @Override
    public void register(int method, RpcHandler handler) {
        handlers.accept(method, handler);
    }

    @Override
    public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        calls.call(peer, method, payload, timeoutNanos, callback);
    }

    @Override
    public boolean reaches(String peer) {
        return true;
    }
}
