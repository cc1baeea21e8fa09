package io.elastickv.embedded.internal.raft.contract;

/** Receives the outcome of a membership change. The callback is called exactly once, on the group's event loop. */
public interface MembershipCallback {

    /** Called when the change has been committed. */
    void committed();

    /** Called if the change will never be committed, for example because this replica is not the leader. */
    void refused(String reason);

    /**
     * Called if the outcome is unknown. The change is in this node's log, but the next leader decides whether it is
     * committed.
     */
    void unknown();
}
