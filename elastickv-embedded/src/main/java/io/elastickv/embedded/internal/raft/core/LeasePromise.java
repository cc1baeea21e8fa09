package io.elastickv.embedded.internal.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * A follower's promise to a leader that allows the leader to hold a {@link LeaderLease}. Until the promise expires,
 * this member does not campaign and votes for no member except that leader, even if the leader appears to have failed.
 * Two events end the promise early:
 *
 * <ul>
 *   <li>The leader starts a leadership transfer. The leader always releases its lease first.
 *   <li>This member gives a promise to a later leader. A later leader can exist only if the earlier lease has lost its
 *       majority.
 * </ul>
 *
 * <p>A follower does not store its promise on disk. If a member may have given a promise before a restart, it therefore
 * neither votes nor campaigns until the longest possible promise would have expired.
 */
final class LeasePromise {

    private final Rules rules;

    /** The term in which the promise was given. After a restart, the latest term in which it may have been given. */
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
     * Restores the promise conservatively after a restart, because promises are not stored on disk. This member behaves
     * as if it had promised, in {@code latestTerm} or earlier, not to vote until {@code latestEndNanos}.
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
     * Handles an election that a leader has started in order to transfer its leadership. If that leader is the one that
     * received the promise, or a later leader, the promise ends.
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
