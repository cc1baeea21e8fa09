package io.elastickv.embedded.internal.raft.core.model;

import org.jspecify.annotations.Nullable;

/**
 * The immediate result of a proposal. Only {@link Accepted} means that entries were appended. Every other result
 * guarantees that the command will never be applied.
 *
 * <p>An {@code Accepted} result gives the log index and the term of the proposed entry. If that term ends before the
 * entry is committed, the proposer must wait until some entry is applied at that index. If the applied entry has the
 * proposal's term, the proposal succeeded. If the applied entry has another term, the proposal is permanently lost.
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
