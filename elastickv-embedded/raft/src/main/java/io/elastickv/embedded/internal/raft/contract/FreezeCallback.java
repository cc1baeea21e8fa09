package io.elastickv.embedded.internal.raft.contract;

import io.elastickv.embedded.internal.raft.ReplicaGroup;

/**
 * Receives the progress of a freeze, which temporarily holds back a group's proposals. The methods are called on the
 * group's event loop and must not block.
 */
public interface FreezeCallback {

    /**
     * Called when the freeze is complete: the group has applied its whole log and is adding no new entries. This method
     * is called at most once.
     *
     * @param token the token to pass to {@link ReplicaGroup#thaw}
     * @param index the index of the last entry
     * @param term the term in which this replica is the leader
     */
    void frozen(long token, long index, long term);

    /**
     * Called when the freeze has failed, so that the group is not holding back proposals. Either the group refused the
     * request to freeze, or the freeze ended early.
     *
     * <p>A freeze (a pause in the group's proposals) can fail before or after {@link #frozen} has reported that the
     * pause is in effect. In both cases, {@code broken} is called at most once. It is never called after the freeze has
     * been ended normally with {@link ReplicaGroup#thaw}.
     */
    void broken(String reason);
}
