package io.elastickv.embedded.internal.raft;

/**
 * Receives the progress of a freeze, which temporarily holds back a group's proposals. The methods are called on the
 * group's event loop and must not block.
 */
public interface FreezeCallback {

    /**
     * Called when the group is frozen, which means that the whole log is applied and no entries are being added. This
     * method is called at most once.
     *
     * @param token the token to pass to {@link ReplicaGroup#thaw}
     * @param index the index of the last entry
     * @param term the term in which this replica is the leader
     */
    void frozen(long token, long index, long term);

    /**
     * Called when the request to hold back proposals was refused, or when the freeze has ended early. In both cases the
     * group is not holding back proposals. This method is called at most once. The call may come before or after
     * {@link #frozen}, but not after the requester has ended the freeze with {@link ReplicaGroup#thaw}.
     */
    void broken(String reason);
}
