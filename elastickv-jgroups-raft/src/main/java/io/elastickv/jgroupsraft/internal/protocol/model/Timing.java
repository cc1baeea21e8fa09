package io.elastickv.jgroupsraft.internal.protocol.model;

/**
 * The heartbeat interval and the election timeout of the Raft protocol. These values affect how quickly the group
 * reacts to failures. Safety never depends on them.
 *
 * @param heartbeatNanos the maximum time between two messages in which the leader asks a follower for a response
 * @param electionNanos the election timeout. A follower that has not heard from its leader for this long gives up on
 *     the leader. A leader that has not heard from a majority for this long steps down.
 */
public record Timing(long heartbeatNanos, long electionNanos) {

    public static final Timing DEFAULT = new Timing(100_000_000, 1_000_000_000);

    public Timing {
        if (heartbeatNanos <= 0 || electionNanos < 3 * heartbeatNanos) {
            throw new IllegalArgumentException("The election timeout of " + electionNanos
                    + " ns must be at least three times the positive heartbeat interval of " + heartbeatNanos + " ns.");
        }
    }

    /** Returns the least time for which a node that has voted waits for the result of the election. */
    public long voteNanos() {
        return electionNanos / 5 * 3;
    }

    /**
     * Returns the maximum amount by which the protocol's own clock advances between two runs of the protocol. If more
     * real time has passed, this node was paused. The cap keeps the node from mistaking its own pause for a failure of
     * other nodes.
     */
    public long maxStepNanos() {
        return Math.max(2 * heartbeatNanos, electionNanos / 4);
    }
}
