package io.elastickv.jgroupsraft.internal.protocol;

/** Indicates that a member change entered the log, and that a later leader may or may not commit it. */
public final class OutcomeUnknownException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** Creates the exception. JGroups also uses this constructor when it receives the exception from another node. */
    public OutcomeUnknownException(String message) {
        super(message);
    }
}
