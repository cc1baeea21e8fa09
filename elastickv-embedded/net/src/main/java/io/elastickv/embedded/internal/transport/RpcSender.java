package io.elastickv.embedded.internal.transport;

/**
 * Sends requests to other nodes. Most callers use a sender through an {@link RpcMethod}.
 *
 * @param <P> identifies a node: its name, or its {@link PeerAddress} before names are known
 */
@FunctionalInterface
public interface RpcSender<P> {
    /** Sends a request without blocking. The callback is called exactly once, and never from within this call. */
    void call(P peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback);
}
