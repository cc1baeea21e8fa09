package io.elastickv.embedded.internal.raft.core.model;

/**
 * Thrown when the group has continued without entries that this member considers committed, because an operator
 * accepted data loss.
 *
 * <p>To rejoin the group after this exception, the member must discard its log and its state machine, but keep its term
 * and vote. The member then restarts with a {@link LogLoss}, which marks it as having lost acknowledged entries.
 * Finally, the member receives all data from the leader.
 */
public final class HistoryReplacedException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    private final long upToTerm;

    public HistoryReplacedException(String message, long upToTerm) {
        super(message);
        this.upToTerm = upToTerm;
    }

    /**
     * Returns the highest term of any entry that this member loses by discarding its log, or may have lost earlier.
     * Pass the value as {@link LogLoss#upToTerm} when restarting the member.
     */
    public long upToTerm() {
        return upToTerm;
    }
}
