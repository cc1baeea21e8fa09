package io.elastickv.embedded.internal.raft.contract;

import org.jspecify.annotations.Nullable;

/** Receives the outcome of a proposal. The callback is called exactly once, on the group's event loop. */
public interface ProposalCallback {

    /** Called with the state machine's result when the command has been committed and applied. */
    void applied(Object result);

    /**
     * Called if the command will never be committed.
     *
     * @param reason the reason for the rejection
     * @param leaderHint the node of the presumed leader, or null if no leader is known
     */
    void notProposed(Refusal reason, @Nullable String leaderHint);

    /** Called if the command was appended to this node's log but may or may not be committed. */
    void unknown();

    /** The reason why a proposal or a read was rejected. */
    enum Refusal {
        /** This replica is not the leader. */
        NOT_LEADER,
        /**
         * Too many entries are waiting to be committed, or a leadership transfer is in progress. The caller should
         * retry shortly.
         */
        OVERLOADED,
        /** The replica has failed or is closed. */
        FAILED
    }
}
