package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.Command;

/**
 * How much a shard remembers for retries. Part of the state machine: equal on all replicas of a shard at all times. A
 * log begins with {@link #FIRST}; others come into force by a {@link Command.LimitSessions} in it.
 *
 * @param maxSessions beyond, the one used longest ago is closed
 * @param idleMillis a session not used for so long, by the log's time, is closed
 * @param maxResultsPerSession the span of sequences kept; beyond, the oldest results are forgotten
 * @param maxPayloadBytes of all sessions together: what results carry of previous values; beyond, the oldest such
 *     results are forgotten, one at least is kept
 * @param maxHeapBytes of all sessions together: what they take on the heap, without such values; beyond, the results of
 *     the sessions used longest ago are forgotten. 0 for no such limit, and then values count without what surrounds
 *     them
 */
public record SessionLimits(
        int maxSessions, long idleMillis, int maxResultsPerSession, long maxPayloadBytes, long maxHeapBytes) {

    /**
     * Those of the first version, which a log has until it says otherwise: 10,000 sessions, one hour, 262,144 results
     * (over half a minute of a busy node), 64 MiB of values.
     */
    public static final SessionLimits FIRST = new SessionLimits(10_000, 3_600_000, 1 << 18, 64L << 20);

    /**
     * Those that leaders put into force: a node has a dozen shards, and may have a heap of 256 MB. 8 MiB are some
     * 200,000 results, those under way of a dozen nodes as busy as they can be.
     */
    public static final SessionLimits DEFAULTS = new SessionLimits(10_000, 3_600_000, 1 << 18, 8L << 20, 8L << 20);

    /** Checks the limits. */
    public SessionLimits {
        if (maxSessions < 1 || idleMillis < 1 || maxResultsPerSession < 1 || maxPayloadBytes < 0 || maxHeapBytes < 0) {
            throw new IllegalArgumentException("session limits: " + maxSessions + " sessions, " + idleMillis + " ms, "
                    + maxResultsPerSession + " results, " + maxPayloadBytes + " bytes of values, " + maxHeapBytes
                    + " bytes without them");
        }
    }

    /** Limits without one for the heap. */
    public SessionLimits(int maxSessions, long idleMillis, int maxResultsPerSession, long maxPayloadBytes) {
        this(maxSessions, idleMillis, maxResultsPerSession, maxPayloadBytes, 0);
    }

    static SessionLimits of(Command.LimitSessions command) {
        return new SessionLimits(
                command.maxSessions(),
                command.idleMillis(),
                command.maxResultsPerSession(),
                command.maxPayloadBytes(),
                command.maxHeapBytes());
    }

    /** What puts them into force. */
    public Command.LimitSessions command() {
        return new Command.LimitSessions(maxSessions, idleMillis, maxResultsPerSession, maxPayloadBytes, maxHeapBytes);
    }

    boolean countHeap() {
        return maxHeapBytes > 0;
    }
}
