package io.elastickv.embedded.internal.engine;

import org.jspecify.annotations.Nullable;

/**
 * A node's view of its group's status.
 *
 * @param term the current term
 * @param leader the raft ID of the leader, or null if no leader is known
 * @param leading whether this node is the leader. A new leader accepts proposals at once. However, its state machine is
 *     up to date only after the leader has applied an entry of {@code term}.
 * @param voter whether this node votes and counts toward a majority
 * @param members the newest list of members in the log, even if that list is not committed yet. If the log is empty,
 *     the value is the founding members.
 */
public record RaftStatus(long term, @Nullable String leader, boolean leading, boolean voter, Members members) {

    /** The status of a protocol that has not started. */
    public static final RaftStatus INITIAL = new RaftStatus(0, null, false, false, Members.NONE);
}
