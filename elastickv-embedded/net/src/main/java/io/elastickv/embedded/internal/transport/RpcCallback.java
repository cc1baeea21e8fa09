package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Receives the outcome of one RPC. Exactly one of the two methods is called, exactly once. The methods must not block.
 *
 * <p>The callback runs on a transport thread, on an event loop, or on the thread that monitors RPC timeouts. Only if
 * the channel is closed can the callback run inside the method that sends the request.
 */
public interface RpcCallback {
    /** Ignores the outcome, for a request whose loss does no harm. */
    RpcCallback IGNORED = of(answer -> {}, failure -> {});

    /**
     * Called when the reply has arrived.
     *
     * @param answer a read-only buffer at position 0, which is valid only during this call
     */
    void success(ByteBuffer answer);

    /** Called when the RPC has failed without a reply. */
    void failure(RpcFailure failure);

    /** Returns a callback that passes a reply to {@code onSuccess}, and a failure to {@code onFailure}. */
    static RpcCallback of(Consumer<ByteBuffer> onSuccess, Consumer<RpcFailure> onFailure) {
        return new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                onSuccess.accept(answer);
            }

            @Override
            public void failure(RpcFailure failure) {
                onFailure.accept(failure);
            }
        };
    }
}
