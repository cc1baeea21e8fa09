package io.elastickv.embedded.internal.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * The immediate result of a proposal. Only {@link Accepted} means that entries were appended. Every other result
 * guarantees that the command will never be applied.
 *
 * <p>If the term ends before an accepted entry is committed, the outcome is unknown until the entry at that index is
 * applied. The proposal succeeded if the applied entry has the term of the {@code Accepted} result. Otherwise the
 * proposal is permanently lost.
 */
public sealed interface Proposal {

    /**
     * The entries were appended to the leader's log.
     *
     * @param firstIndex the index of the first entry
     * @param term the term of all the entries
     */
    record Accepted(long firstIndex, long term) implements Proposal {}

    /**
     * The proposal was rejected because this member is not the leader.
     *
     * @param leaderHint the presumed leader, or null if no leader is known
     */
    record NotLeader(@Nullable String leaderHint) implements Proposal {}

    /** The proposal was rejected because too many entries are waiting to be committed. */
    record Overloaded() implements Proposal {}

    /**
     * The proposal was rejected because a leadership transfer is in progress.
     *
     * @param target the member to which the leadership is being transferred
     */
    record TransferInProgress(String target) implements Proposal {}

    /**
     * The membership change was rejected because it is not currently possible.
     *
     * @param reason a human-readable explanation
     */
    record Refused(String reason) implements Proposal {}
}
