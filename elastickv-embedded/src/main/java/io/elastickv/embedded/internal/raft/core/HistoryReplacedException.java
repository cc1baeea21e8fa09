package io.elastickv.embedded.internal.raft.core;

/**
 * The group goes on without entries that this member takes for committed, after a loss of memory that was accepted. The
 * member has to give up its log and its state, but not its term and vote, and starts anew as one that has forgotten it:
 * then it gets all from its leader.
 */
public final class HistoryReplacedException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    private final long upToTerm;

    HistoryReplacedException(String message, long upToTerm) {
        super(message);
        this.upToTerm = upToTerm;
    }

    /** {@link MemoryLoss#upToTerm} of the member without its log. */
    public long upToTerm() {
        return upToTerm;
    }
}
