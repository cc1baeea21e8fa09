package io.elastickv.jgroupsraft.internal.protocol;

/**
 * The protocol's intervals. They affect only how quickly the group reacts, never whether it is safe.
 *
 * @param heartbeatNanos the longest time for which a leader does not ask a follower for a response
 * @param electionNanos the silence after which a follower gives up on its leader, and a leader on its majority
 */
record Timing(long heartbeatNanos, long electionNanos) {

    static final Timing DEFAULT = new Timing(100_000_000, 1_000_000_000);

    Timing {
        if (heartbeatNanos <= 0 || electionNanos < 3 * heartbeatNanos) {
            throw new IllegalArgumentException("The election timeout of " + electionNanos
                    + " ns must be at least three times the positive heartbeat interval of " + heartbeatNanos + " ns.");
        }
    }

    /** Returns the least time for which a node that has voted waits for the result of the election. */
    long voteNanos() {
        return electionNanos / 5 * 3;
    }

    /**
     * Returns the most by which one step advances the protocol's time. A longer gap means that this node was paused,
     * which is no reason to suspect other nodes.
     */
    long maxStepNanos() {
        return Math.max(2 * heartbeatNanos, electionNanos / 4);
    }
}
