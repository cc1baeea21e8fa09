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
     * Called when the group is not frozen (is not holding back proposals), either because it refused the request to
     * freeze or because the freeze ended early. This method is called at most once. The call may come before or after
     * {@link #frozen}, but not after the requester has ended the freeze with {@link ReplicaGroup#thaw}.
     */
    void broken(String reason);
}
