package io.elastickv.embedded.internal.raft.core.model;

/** The current role of a member (Ongaro, 3.3). The pre-candidate role is described in section 9.6. */
public enum Role {
    /** The member follows a leader or waits for a leader to be elected. */
    FOLLOWER,
    /** The member checks whether it could win an election, without increasing any member's term. */
    PRE_CANDIDATE,
    /** The member requests votes for a new term. */
    CANDIDATE,
    /** The member is the leader of its term. */
    LEADER
}
