package io.elastickv.embedded.internal.command;

/** The part that a command plays in the commit of a transaction. */
public enum TransactionPhase {
    /** The command does not belong to a transaction. */
    NONE,
    PREPARE,
    /** The commit of a transaction that has prepared nothing. */
    ONE_PHASE_COMMIT,
    /** A commit for which other slots may be holding locks. */
    COMMIT,
    /** Finds out or forces the decision, and keeps the transaction's locks. */
    RESOLVE,
    /** Finishes, forgets or keeps alive transactions. */
    FOLLOW_UP;

    /** Returns whether the command contains the transaction's conditions and writes. */
    public boolean carriesWrites() {
        return this == PREPARE || this == ONE_PHASE_COMMIT || this == COMMIT;
    }

    /** Returns whether the command decides, finishes or keeps alive a transaction that has been prepared. */
    public boolean followsPrepare() {
        return this == COMMIT || this == RESOLVE || this == FOLLOW_UP;
    }
}
