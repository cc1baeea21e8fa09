package io.elastickv.embedded.internal.transport;

/**
 * Sends requests to other nodes and serves requests from other nodes. Each replication engine implements this interface
 * on its own network stack (ADR 0048). Implementations are thread-safe.
 *
 * <p>A request is sent at most once, and requests may be reordered. A node may send a request to itself.
 */
public interface Rpc extends RpcSender<String> {

    /**
     * Registers the handler for an RPC method.
     *
     * @throws IllegalStateException if the method already has a handler
     */
    void register(int method, RpcHandler handler);

    /** Returns whether a node is currently believed to be reachable. */
    boolean reaches(String peer);
}
