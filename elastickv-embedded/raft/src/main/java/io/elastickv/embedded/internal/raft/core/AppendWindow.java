package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.RaftConfig;

/**
 * Tracks the append requests that are in flight to one follower, and decides whether another request may be sent (ADR
 * 0010).
 *
 * <p>The leader has two connections to a follower. Small append requests use the fast connection, and large requests
 * use the bulk connection. Each connection preserves order, but a message on one connection can overtake a message on
 * the other connection.
 *
 * <p>Append requests must arrive in order. A follower rejects a request that arrives too early, and the leader then has
 * to resend all entries in flight. Before the leader switches between its two connections to a follower, it therefore
 * waits until all earlier requests have arrived.
 */
final class AppendWindow {

    private final RaftConfig config;

    /** A ring buffer with the last index and the size of each append that the follower has not acknowledged. */
    private final long[] endIndexes;

    private final long[] sizes;
    private int head;
    private int count;
    private long bytes;

    /** The last index that was sent. */
    private long sentIndex;

    /** The last index that the follower has received, whether or not the entry is durable there yet. */
    private long arrivedIndex;

    /** Whether the most recent append used the bulk connection. */
    private boolean bulk;

    /**
     * Whether the next append request is large and must wait until the earlier small requests have arrived. The large
     * request uses a different connection and could otherwise overtake them.
     */
    private boolean draining;

    /**
     * Whether the leader is waiting for a backlog to clear on the bulk connection, which carries large messages. The
     * leader assumes a backlog in two cases:
     *
     * <ul>
     *   <li>The transport's send queue was full.
     *   <li>The bulk connection may still hold earlier append requests that the follower will reject.
     * </ul>
     *
     * <p>To find out when a backlog on the connection for large messages has cleared, the leader sends a single append
     * request on that connection. Messages arrive in order, so the backlog is gone once the follower confirms receiving
     * the request. Until then, the leader sends the follower no further entries on any connection.
     */
    private boolean recovering;

    /**
     * Whether sending is paused because the transport's send queue was full. The pause ends when the retry timer
     * expires or the follower reports that an earlier append request has arrived.
     */
    private boolean paused;

    private long retryDelayNanos;
    private long retryAtNanos;

    AppendWindow(RaftConfig config) {
        this.config = config;
        endIndexes = new long[config.maxInFlightAppends()];
        sizes = new long[config.maxInFlightAppends()];
        retryDelayNanos = config.heartbeatIntervalNanos();
    }

    int count() {
        return count;
    }

    long bytes() {
        return bytes;
    }

    long arrivedIndex() {
        return arrivedIndex;
    }

    boolean isRecovering() {
        return recovering;
    }

    private boolean allArrived() {
        return arrivedIndex >= sentIndex;
    }

    /**
     * Returns whether an append request on the bulk connection has not reached the follower yet. A heartbeat, which
     * uses the other connection, could overtake that request.
     */
    boolean hasBulkInFlight() {
        return bulk && !allArrived();
    }

    /**
     * Returns the number of bytes of entries that may be sent now. If no append request is in flight, one request of
     * any size may be sent.
     */
    long room() {
        if (paused || count == endIndexes.length || ((draining || recovering) && !allArrived())) {
            return 0;
        }
        long left = config.maxInFlightBytes() - bytes;
        return count == 0 ? Math.max(1, left) : left;
    }

    /** Returns whether an append of this size has to use the bulk connection. */
    boolean needsBulk(long appendBytes) {
        return recovering || appendBytes > config.maxSmallAppendBytes();
    }

    /**
     * Records that an append request is being sent, unless the request could arrive out of order. The leader has two
     * connections to the follower, one for small requests and one for large (bulk) requests. While earlier requests are
     * in flight on one connection, this method refuses a request for the other connection.
     *
     * @param endIndex the index of the last entry in the request
     * @param viaBulk whether the request uses the bulk connection
     * @return whether the request may be sent
     */
    boolean tryAdd(long endIndex, long appendBytes, boolean viaBulk, long nowNanos) {
        if (allArrived()) {
            retryAtNanos = nowNanos + retryDelayNanos;
        } else if (viaBulk != bulk) {
            // This request must wait, because it could overtake earlier requests that are in flight on the other
            // connection. (Small and large requests use separate connections.) A large request pauses all sending until
            // the earlier small requests have arrived. A small request pauses nothing: new entries may soon make it
            // large, and it can then follow the earlier large requests at once.
            draining = viaBulk;
            return false;
        }
        draining = false;
        bulk = viaBulk;
        sentIndex = endIndex;
        int slot = (head + count++) % endIndexes.length;
        endIndexes[slot] = endIndex;
        sizes[slot] = appendBytes;
        bytes += appendBytes;
        return true;
    }

    /** Starts streaming to a follower whose log is known to match up to {@code index}. */
    void startAfter(long index) {
        sentIndex = index;
        arrivedIndex = index;
    }

    /** Records that the follower has received the entries up to {@code index}. */
    void arrived(long index, long nowNanos) {
        if (index > arrivedIndex && !allArrived()) {
            arrivedIndex = Math.min(index, sentIndex);
            recovering = false;
            paused = false;
            retryDelayNanos = config.heartbeatIntervalNanos();
            retryAtNanos = nowNanos + retryDelayNanos;
        }
    }

    /** Releases the appends up to {@code index}, which the follower has made durable. */
    void acknowledged(long index) {
        while (count > 0 && endIndexes[head] <= index) {
            bytes -= sizes[head];
            head = (head + 1) % endIndexes.length;
            count--;
        }
    }

    /**
     * Handles append requests that the transport dropped because its send queue was full. Removes the requests after
     * {@code prevIndex} from this window, and pauses sending.
     */
    void refused(long prevIndex, long nowNanos) {
        while (count > 0 && endIndexes[(head + count - 1) % endIndexes.length] > prevIndex) {
            bytes -= sizes[(head + --count) % endIndexes.length];
        }
        sentIndex = prevIndex;
        recovering = true;
        paused = true;
        retryAtNanos = nowNanos + retryDelayNanos;
    }

    /** Forgets all appends, because some of them were lost or the follower's position is unknown. */
    void clear() {
        recovering |= hasBulkInFlight();
        draining = false;
        paused = false;
        count = 0;
        bytes = 0;
        startAfter(0);
    }

    /**
     * Returns the nanoseconds until the retry timer expires, or {@link Long#MAX_VALUE} if the timer is not running.
     *
     * <p>When the retry timer expires, the leader checks whether a large append request was lost. If sending was paused
     * because the send queue was full, the leader also resumes sending.
     */
    long retryDueInNanos(long nowNanos) {
        return paused || hasBulkInFlight() ? retryAtNanos - nowNanos : Long.MAX_VALUE;
    }

    /**
     * Resumes sending if a full send queue had paused it, and restarts the retry timer. Each call doubles the timer's
     * delay, up to the election timeout.
     */
    void retry(long nowNanos) {
        paused = false;
        retryDelayNanos = Math.min(2 * retryDelayNanos, config.electionTimeoutNanos());
        retryAtNanos = nowNanos + retryDelayNanos;
    }
}
