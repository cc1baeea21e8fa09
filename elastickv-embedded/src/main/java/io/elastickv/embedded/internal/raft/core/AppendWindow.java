package io.elastickv.embedded.internal.raft.core;

/**
 * The appends that are in flight to one follower, and the rules for sending another one (ADR 0034).
 *
 * <p>Small appends travel on the fast connection and large appends on the bulk connection. Each connection preserves
 * order, but a message on one can overtake a message on the other. A follower rejects an append that arrives early, and
 * the leader would then resend the whole window. The window therefore changes the connection only after all earlier
 * appends have arrived.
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

    /** Whether the next append is large and waits for the small appends before it to arrive. */
    private boolean draining;

    /**
     * Whether the bulk connection may still hold appends that the follower will reject, or has no room. Only one append
     * is in flight then. Its arrival proves that the older appends are gone.
     */
    private boolean recovering;

    /** Whether the transport refused an append. Nothing is sent until the retry timer expires or an append arrives. */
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

    /** Returns whether an append on the bulk connection has not arrived yet, so that a heartbeat could overtake it. */
    boolean hasBulkInFlight() {
        return bulk && !allArrived();
    }

    /** Returns the number of bytes that may be sent now. An empty window accepts one append of any size. */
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
     * Records an append, unless the append would have to change the connection while earlier appends are in flight.
     *
     * @param endIndex the index of the last entry in the append
     * @param viaBulk whether the append uses the bulk connection
     * @return whether the append may be sent
     */
    boolean tryAdd(long endIndex, long appendBytes, boolean viaBulk, long nowNanos) {
        if (allArrived()) {
            retryAtNanos = nowNanos + retryDelayNanos;
        } else if (viaBulk != bulk) {
            // A small append may still grow into a large one. A large append can only wait.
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

    /** Takes back the appends after {@code prevIndex}, which the transport refused, and pauses the window. */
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

    /** Returns the time until the leader checks for a lost append or ends a pause, or {@link Long#MAX_VALUE}. */
    long retryDueInNanos(long nowNanos) {
        return paused || hasBulkInFlight() ? retryAtNanos - nowNanos : Long.MAX_VALUE;
    }

    /** Ends a pause and restarts the retry timer. The delay doubles, up to the election timeout. */
    void retry(long nowNanos) {
        paused = false;
        retryDelayNanos = Math.min(2 * retryDelayNanos, config.electionTimeoutNanos());
        retryAtNanos = nowNanos + retryDelayNanos;
    }
}
