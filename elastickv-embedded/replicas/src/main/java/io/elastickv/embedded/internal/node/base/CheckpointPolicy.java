package io.elastickv.embedded.internal.node.base;

/**
 * Determines when checkpoints are written. By default, a Raft group's next checkpoint is due when the group has written
 * as many bytes to the log as the group's state holds.
 *
 * <p>A larger state makes checkpoints more expensive but also proportionally rarer, so the checkpoint cost per write
 * stays constant. The amount of log that a restart replays stays proportional to the state.
 *
 * @param minimumBytes the minimum number of bytes that a group writes to the log between two checkpoints
 * @param stateRatio the amount of log that makes a checkpoint due, as a multiple of the size of the group's state
 * @param logLimitBytes the size limit of the node's log, which all Raft groups share. When the log exceeds the limit,
 *     every group with entries in the oldest part of the log writes a checkpoint, even if none is due. The limit is
 *     raised automatically if the groups hold much data. It is never lower than {@code stateRatio * retained} times the
 *     total size of the groups' states.
 * @param retained the number of checkpoints that a group keeps; the log reaches back to the oldest of them
 */
public record CheckpointPolicy(long minimumBytes, double stateRatio, long logLimitBytes, int retained) {

    /** 16 MiB, or about 100,000 small writes, which take about 0.2 s to replay. */
    public static final long DEFAULT_MINIMUM_BYTES = 16L << 20;

    /** 512 MiB, which a restart reads in about a second. */
    public static final long DEFAULT_LOG_LIMIT_BYTES = 512L << 20;

    /** The default policy. */
    public static final CheckpointPolicy DEFAULT =
            new CheckpointPolicy(DEFAULT_MINIMUM_BYTES, 1.0, DEFAULT_LOG_LIMIT_BYTES, 2);

    public CheckpointPolicy {
        if (minimumBytes < 1 || logLimitBytes < 1) {
            throw new IllegalArgumentException("minimumBytes = " + minimumBytes + ", logLimitBytes = " + logLimitBytes
                    + ": both must be positive");
        }
        if (!(stateRatio >= 0) || retained < 2) {
            throw new IllegalArgumentException("stateRatio = " + stateRatio + ", retained = " + retained
                    + ": stateRatio must be at least 0 and retained must be at least 2");
        }
    }

    /**
     * Returns the number of log bytes after which a checkpoint is due, for a group whose newest checkpoint has
     * {@code stateBytes} bytes.
     */
    public long dueBytes(long stateBytes) {
        return Math.max(minimumBytes, (long) (stateRatio * stateBytes));
    }

    /**
     * Returns how long the checkpoint writer pauses after a period of work, as a multiple of that period.
     *
     * <ul>
     *   <li>Normally the result is 3. Checkpoints then hardly slow down the application's writes, even on busy
     *       processors.
     *   <li>The result drops as a checkpoint becomes overdue.
     *   <li>The result is 0, so that the checkpoint is written at full speed, if {@code urgency} is 3 or more. A
     *       checkpoint always counts as that urgent while a caller is waiting for it, and while the node's log is too
     *       large.
     * </ul>
     *
     * @param urgency how overdue the checkpoint is. At 1, the log has grown just enough to make a checkpoint due. At 2,
     *     the log has grown twice as much
     */
    public static int pauses(double urgency) {
        return urgency < 2 ? 3 : urgency < 3 ? 1 : 0;
    }
}
