package io.elastickv.embedded.internal.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * This member's promise to a leader that answers reads under a {@link LeaderLease}: until it is over this member votes
 * for nobody else, and does not campaign, whatever it hears of the leader. Two things end it earlier:
 *
 * <ul>
 *   <li>the leader orders an election, which it does only after it has given its lease up;
 *   <li>a promise to a later leader: there can only be one when no majority was bound any more.
 * </ul>
 *
 * <p>A restart forgets it. So a member that may have promised something before is bound for a while after its start.
 */
final class LeasePromise {

    private final Rules rules;

    /** The term that it was given in; if that is forgotten, the latest that it can have been. */
    private long term;
    /** To whom; null if that is forgotten. */
    private @Nullable String leader;

    private long endNanos;

    /** Nothing is promised. */
    LeasePromise(Rules rules, long nowNanos) {
        this.rules = rules;
        endNanos = nowNanos;
    }

    /** There may have been one in a term up to {@code latestTerm}, and until {@code latestEndNanos}. */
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

    /** A leader has ordered an election in {@code electionTerm}, the term after its own. */
    void electionOrdered(long electionTerm, long nowNanos) {
        if (electionTerm > term) {
            endNanos = nowNanos;
        }
    }

    /** For how long this member must not help to elect {@code candidate}; not positive if it may. */
    long bindsForNanos(String candidate, long nowNanos) {
        return candidate.equals(leader) || !rules.keepsPromises() ? 0 : endNanos - nowNanos;
    }
}
