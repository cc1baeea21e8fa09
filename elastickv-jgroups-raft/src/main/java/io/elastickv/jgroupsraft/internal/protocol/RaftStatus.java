package io.elastickv.jgroupsraft.internal.protocol;

import org.jspecify.annotations.Nullable;

/**
 * A node's view of its group's status.
 *
 * @param term the current term
 * @param leader the raft ID of the leader, or null if no leader is known
 * @param leading whether this node is the leader. A leader accepts proposals at once, but its state is up to date only
 *     after it has applied an entry of {@code term}.
 * @param voter whether this node votes and counts toward a majority
 * @param members the newest members in the log, which may not be committed yet, or the founders if the log is empty
 */
public record RaftStatus(long term, @Nullable String leader, boolean leading, boolean voter, Members members) {

    /** The status of a protocol that has not started. */
    public static final RaftStatus INITIAL = new RaftStatus(0, null, false, false, Members.NONE);
}
