package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;

/**
 * Receives the outcome of one RPC. Exactly one of this interface's two methods is called, exactly once. The call is
 * made on a transport thread, an event loop or the thread that monitors RPC timeouts. The callback is not invoked from
 * within the method that sends the request, unless the channel is closed. The methods must not block.
 */
public interface RpcCallback {
    /**
     * Called when the reply has arrived.
     *
     * @param answer a read-only buffer at position 0, which is valid only during this call
     */
    void success(ByteBuffer answer);

    /** Called when the RPC has failed without a reply. */
    void failure(RpcFailure failure);
}
