package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;

/**
 * Receives the outcome of one RPC. Exactly one of the two methods is called, exactly once. The methods must not block.
 *
 * <p>The callback runs on a transport thread, on an event loop, or on the thread that monitors RPC timeouts. Only if
 * the channel is closed can the callback run inside the method that sends the request.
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
