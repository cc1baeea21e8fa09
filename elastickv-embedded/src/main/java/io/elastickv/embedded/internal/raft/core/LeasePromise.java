package io.elastickv.embedded.internal.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * A follower's promise that supports a {@link LeaderLease}. Until the promise expires, this member neither campaigns
 * nor votes for any member except that leader, even if the leader appears to have failed. Two events end the promise
 * early:
 *
 * <ul>
 *   <li>The leader starts a leadership transfer. The leader always releases its lease first.
 *   <li>This member gives a promise to a later leader. A later leader can exist only if the earlier lease has lost its
 *       majority.
 * </ul>
 *
 * <p>The promise is not persisted. After a restart, a member that may have given a promise therefore waits for the
 * longest possible promise to expire.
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
     * Assumes that, before the restart, this member gave a promise in {@code latestTerm} or earlier that lasts until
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
     * Ends the promise if the leader of its term, or a later leader, has started a leadership transfer.
     * {@code electionTerm} is that leader's term plus one.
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
