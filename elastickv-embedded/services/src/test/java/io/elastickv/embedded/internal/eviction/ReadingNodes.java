package io.elastickv.embedded.internal.eviction;

import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Connects the {@link KeyUses} of several nodes by direct calls. The nodes' clocks are hours apart. */
final class ReadingNodes {
    final Map<String, Map<Integer, RpcHandler>> handlers = new TreeMap<>();
    long millis;

    KeyUses start(String name) {
        handlers.put(name, new HashMap<>());
        ReachableNodes peers = new ReachableNodes(name, new Rpc() {
            @Override
            public void register(int method, RpcHandler handler) {
                handlers.get(name).put(method, handler);
            }

            @Override
            public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
                RpcHandler handler = handlers.get(peer).get(method);
                if (handler == null) {
                    callback.failure(RpcFailure.NOT_SENT);
                } else {
                    handler.handle(
                            name, ByteBuffer.wrap(payload), parts -> callback.success(ByteBuffer.wrap(parts[0])));
                }
            }

            @Override
            public boolean reaches(String peer) {
                return true;
            }
        });
        peers.setSource(() -> List.copyOf(handlers.keySet()));
        long offsetMillis = -3_600_000L * handlers.size();
        return new KeyUses(peers, () -> (millis + offsetMillis) * 1_000_000);
    }
}
