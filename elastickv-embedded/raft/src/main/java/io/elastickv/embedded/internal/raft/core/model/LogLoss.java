package io.elastickv.embedded.internal.raft.core.model;

/**
 * Describes a log loss, in which the tail of a member's log may lack entries that the member has acknowledged. The
 * member reports the loss with each vote, so that the candidate can take it into account; see {@code Ballot}.
 *
 * @param upToTerm the highest term whose acknowledged entries may be missing, or 0 if the log is intact
 * @param accepted whether an operator has accepted data loss on this member. If true, the group may continue without
 *     the entries that all members have lost. The acceptance ends when the member has rejoined its group.
 */
public record LogLoss(long upToTerm, boolean accepted) {

    /** The value for a member whose log is intact and whose operator has not accepted data loss. */
    public static final LogLoss NONE = new LogLoss(0, false);

    /** Rejects a negative term. */
    public LogLoss {
        if (upToTerm < 0) {
            throw new IllegalArgumentException("upToTerm " + upToTerm + " is negative");
        }
    }

    /** Returns whether any acknowledged entries may be missing. */
    public boolean isLost() {
        return upToTerm > 0;
    }
}
