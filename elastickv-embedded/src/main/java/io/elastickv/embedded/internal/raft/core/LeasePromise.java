package io.elastickv.embedded.internal.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * A follower's promise not to help elect another leader for a limited time. A leader needs such promises to hold a
 * {@link LeaderLease}. Until the promise expires, the follower does not campaign and votes for no member except that
 * leader, even if the leader appears to have failed. Two events end the promise early:
 *
 * <ul>
 *   <li>The leader starts a leadership transfer. This is safe because the leader always gives up its lease first.
 *   <li>The follower gives a promise to the leader of a later term. This is safe because that leader could be elected
 *       only after the earlier leader's lease had lost the support of a majority.
 * </ul>
 *
 * <p>A follower does not store its promise on disk, so it forgets the promise in a restart. A restarted member that may
 * have given a promise neither votes nor campaigns until the longest possible promise would have expired.
 */
final class LeasePromise {

    private final Rules rules;

    /**
     * The term in which this member promised to support the leader's lease. A restart loses the exact term, so the
     * field then holds the latest term in which this member may have given a promise.
     */
    private long term;
    /** The leader that received the promise, or null if the leader is unknown after a restart. */
    private @Nullable String leader;

    private long endNanos;

    /** Creates the state of a member that has given no promise. */
    LeasePromise(Rules rules, long nowNanos) {
        this.rules = rules;
        endNanos = nowNanos;
    }

    /**
     * Assumes the longest promise that this member may have given before a restart, because promises are not stored on
     * disk. This member behaves as if it had promised, in {@code latestTerm} or earlier, not to vote until
     * {@code latestEndNanos}.
     */
    void forgotten(long latestTerm, long latestEndNanos) {
        if (rules.remembersPromises()) {
            term = latestTerm;
            endNanos = latestEndNanos;
        }
    }

    void give(String newLeader, long newTerm, long newEndNanos) {
        leader = newLeader;
        term = newTerm;
        endNanos = newEndNanos;
    }

    /**
     * Handles an election that a leader has started in order to transfer its leadership. This member's promise not to
     * vote ends if the transferring leader is the one that received the promise, or leads a later term.
     *
     * @param electionTerm the term of the election, which is the transferring leader's term plus one
     */
    void electionOrdered(long electionTerm, long nowNanos) {
        if (electionTerm > term) {
            endNanos = nowNanos;
        }
    }

    /**
     * Returns for how many more nanoseconds this member must not vote for {@code candidate}. A result of zero or less
     * means that the vote is allowed.
     */
    long bindsForNanos(String candidate, long nowNanos) {
        return candidate.equals(leader) || !rules.keepsPromises() ? 0 : endNanos - nowNanos;
    }
}
