package io.elastickv.embedded.internal.raft.core.model;

/** The reason why a read obtained no read index. A failed read changes no state, so the caller may always retry. */
public enum ReadFailure {
    /** No leader is known. */
    NO_LEADER,
    /** The leader or the term changed before the read was confirmed. */
    LEADER_CHANGED,
    /** The read was not confirmed within one election timeout. */
    TIMEOUT
}
