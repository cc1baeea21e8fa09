package io.elastickv.embedded.internal.transport;

/** The reason why an RPC has no reply. It determines whether the caller may assume that the request had no effect. */
public enum RpcFailure {
    /**
     * The handler has not received the request and never will: the peer is unknown, there is no connection, or the
     * method has no handler.
     */
    NOT_SENT,
    /** The handler has not received the request and never will, because the outbox for the peer is full. */
    NO_ROOM,
    /**
     * The handler may or may not have received the request: the RPC timed out, the connection was lost, the peer
     * restarted, or the handler failed.
     */
    NO_ANSWER
}
