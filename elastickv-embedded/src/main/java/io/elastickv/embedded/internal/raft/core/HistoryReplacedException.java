package io.elastickv.embedded.internal.raft.core;

/**
 * Thrown when an operator has accepted data loss and the group has continued without entries that this member considers
 * committed. The member must discard its log and its state machine, but keep its term and vote. It then restarts as a
 * member with a log loss and receives all data from the leader.
 */
public final class HistoryReplacedException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    private final long upToTerm;

    HistoryReplacedException(String message, long upToTerm) {
        super(message);
        this.upToTerm = upToTerm;
    }

    /** Returns the {@link LogLoss#upToTerm} with which the member must restart after discarding its log. */
    public long upToTerm() {
        return upToTerm;
    }
}
