package io.elastickv.embedded.internal.shard.session;

import io.elastickv.embedded.internal.command.Command;

/**
 * Limits on the command results that a shard retains in order to recognize retries. The limits are part of the
 * replicated state, so they are always equal on all replicas of a shard. A new shard log starts with the limits
 * {@link #FIRST}, and a {@link Command.LimitSessions} entry changes the limits.
 *
 * @param maxSessions the maximum number of sessions; above it, the least recently used session is closed
 * @param idleMillis the idle time, measured in log time, after which a session is closed
 * @param maxResultsPerSession the number of consecutive sequence numbers for which a session keeps results. When a
 *     newer command exceeds this window, the oldest results are discarded.
 * @param maxPayloadBytes the maximum total size of the values in the retained results of all sessions. A command's
 *     result may contain a key's previous value. Above this size, the oldest results that contain values are discarded,
 *     but at least one such result is kept.
 * @param maxHeapBytes the maximum heap size of all sessions, not counting the values in their results, or 0 for no
 *     limit. Above this size, the results of the least recently used sessions are discarded. Setting this limit also
 *     changes how values are measured for the separate limit {@code maxPayloadBytes}: each value then counts with its
 *     full heap size, including object overhead.
 */
public record SessionLimits(
        int maxSessions, long idleMillis, int maxResultsPerSession, long maxPayloadBytes, long maxHeapBytes) {

    /**
     * The limits of release 0.0.1, which apply until a log entry sets other limits:
     *
     * <ul>
     *   <li>A shard keeps at most 10,000 sessions.
     *   <li>A session is closed after one idle hour.
     *   <li>A session keeps at most 262,144 results, which is more than half a minute of a busy node's writes.
     *   <li>All results together contain at most 64 MiB of values.
     * </ul>
     */
    public static final SessionLimits FIRST = new SessionLimits(10_000, 3_600_000, 1 << 18, 64L << 20);

    /**
     * The limits that a leader proposes for its shard. The limits suit a node with a dozen shards and a heap of only
     * 256 MB. Each shard's sessions may use 8 MiB of heap. That holds about 200,000 command results, enough for the
     * writes in flight from a dozen fully loaded nodes.
     */
    public static final SessionLimits DEFAULTS = new SessionLimits(10_000, 3_600_000, 1 << 18, 8L << 20, 8L << 20);

    /** Validates the limits. */
    public SessionLimits {
        if (maxSessions < 1 || idleMillis < 1 || maxResultsPerSession < 1 || maxPayloadBytes < 0 || maxHeapBytes < 0) {
            throw new IllegalArgumentException("invalid session limits: " + maxSessions + " sessions, " + idleMillis
                    + " ms, "
                    + maxResultsPerSession + " results, " + maxPayloadBytes + " bytes of values, " + maxHeapBytes
                    + " bytes of heap");
        }
    }

    /** Creates limits without a heap limit. */
    public SessionLimits(int maxSessions, long idleMillis, int maxResultsPerSession, long maxPayloadBytes) {
        this(maxSessions, idleMillis, maxResultsPerSession, maxPayloadBytes, 0);
    }

    public static SessionLimits of(Command.LimitSessions command) {
        return new SessionLimits(
                command.maxSessions(),
                command.idleMillis(),
                command.maxResultsPerSession(),
                command.maxPayloadBytes(),
                command.maxHeapBytes());
    }

    /** Returns the command that sets these limits. */
    public Command.LimitSessions command() {
        return new Command.LimitSessions(maxSessions, idleMillis, maxResultsPerSession, maxPayloadBytes, maxHeapBytes);
    }

    boolean countHeap() {
        return maxHeapBytes > 0;
    }
}
