package io.elastickv.jgroupsraft.internal.protocol;

/** Indicates that a request had no effect because no leader accepted it. The caller may repeat the request. */
public final class NotLeaderException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    /** Creates the exception. JGroups also uses this constructor when it receives the exception from another node. */
    public NotLeaderException(String message) {
        super(message);
    }
}
