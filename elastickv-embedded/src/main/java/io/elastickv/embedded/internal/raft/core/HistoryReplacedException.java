package io.elastickv.embedded.internal.raft.core;

/**
 * Thrown when an operator has accepted data loss and the group has continued without entries that this member considers
 * committed. The member must discard its log and its state machine, but keep its term and vote. It then restarts,
 * marked as having lost acknowledged entries (see {@link LogLoss}), and receives all data from the leader.
 */
public final class HistoryReplacedException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    private final long upToTerm;

    HistoryReplacedException(String message, long upToTerm) {
        super(message);
        this.upToTerm = upToTerm;
    }

    /**
     * Returns the highest term whose entries this member loses by discarding its log. The member must restart with this
     * value as its {@link LogLoss#upToTerm}.
     */
    public long upToTerm() {
        return upToTerm;
    }
}
