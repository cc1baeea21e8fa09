package io.elastickv.embedded.internal.raft.core;

/**
 * What a member may have forgotten of what it acknowledged. A vote says so, and the candidate counts with it: see
 * {@link Ballot}.
 *
 * @param upToTerm entries of this term and of earlier ones may be missing at the end of its log although it
 *     acknowledged them; 0 if it has forgotten nothing
 * @param accepted whether its operator lets the group go on without what nobody has any more
 */
public record MemoryLoss(long upToTerm, boolean accepted) {

    /** Nothing is forgotten. */
    public static final MemoryLoss NONE = new MemoryLoss(0, false);

    /** Rejects a negative term. */
    public MemoryLoss {
        if (upToTerm < 0) {
            throw new IllegalArgumentException("upToTerm " + upToTerm + " is negative");
        }
    }

    /** Whether anything may be forgotten. */
    public boolean isLost() {
        return upToTerm > 0;
    }
}
