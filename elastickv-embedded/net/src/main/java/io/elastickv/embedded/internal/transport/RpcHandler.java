package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;

/** Handles the requests for one RPC method. */
@FunctionalInterface
public interface RpcHandler {
    /**
     * Handles a request. Called on a transport thread or an event loop, and must not block. If this method throws
     * before it has replied, the caller receives a failure.
     *
     * @param from the caller's node name, or an empty string if another live process already has that name
     * @param payload a read-only buffer at position 0, which is valid only during this call
     * @param responder sends the reply, either during this call or later
     */
    void handle(String from, ByteBuffer payload, Responder responder);
}
