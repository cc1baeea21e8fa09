package io.elastickv.embedded.internal.transport;

/** Tracks the attempts to open a fast connection ({@link Wire}) to one peer. */
final class WireAttempts {
    private static final long NEVER = -1;

    /**
     * The delay after a failed attempt to open the connection. The delay is long because the peer may run an earlier
     * release that does not support this kind of connection.
     */
    private static final long RETRY_NANOS = 10_000_000_000L;

    /**
     * The time that this node waits for the peer to open the connection, if the peer is the side that normally
     * connects. A firewall may allow connections in only one direction, so the peer may never succeed. After this time,
     * this node therefore opens the connection itself.
     */
    private static final long PEERS_TURN_NANOS = 2_000_000_000L;

    private long withoutSince = NEVER;
    private volatile boolean running;
    private volatile long notBefore;

    /** Records that a fast connection exists. */
    void satisfied() {
        withoutSince = NEVER;
    }

    /**
     * Records that there is no {@link Wire} (a connection that an event loop reads and writes directly) to the peer,
     * and returns whether this node should open one now.
     *
     * @param first whether this node, and not the peer, is the side that normally connects
     */
    boolean due(long now, boolean first) {
        if (withoutSince == NEVER) {
            withoutSince = now;
        }
        return !running && now >= notBefore && (first || now - withoutSince >= PEERS_TURN_NANOS);
    }

    /** Returns whether the last attempt has failed. */
    boolean haveFailed() {
        return notBefore > 0;
    }

    void begin() {
        running = true;
    }

    void succeeded() {
        notBefore = 0;
        running = false;
    }

    void failed(long now) {
        notBefore = now + RETRY_NANOS;
        running = false;
    }
}
