package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Holds a member's term, vote, role and election timer (Ongaro, 3.4, 6.2 and 9.6), and the ballot of the election in
 * progress.
 */
final class ElectionState {

    private final RaftConfig config;
    private final RandomGenerator random;
    private final Ballot ballot;

    private Role role = Role.FOLLOWER;
    private long term;
    private @Nullable String votedFor;
    private @Nullable String leader;

    private long timerStartNanos;
    private long timeoutNanos;
    private long leaderContactNanos;
    private double stretch = 1;

    ElectionState(RaftConfig config, Members members, RandomGenerator random, HardState restored, long nowNanos) {
        this.config = config;
        this.random = random;
        ballot = new Ballot(members);
        term = restored.term();
        votedFor = restored.votedFor();
        timerStartNanos = nowNanos;
        timeoutNanos = firstTimeout();
    }

    Role role() {
        return role;
    }

    long term() {
        return term;
    }

    @Nullable
    String votedFor() {
        return votedFor;
    }

    @Nullable
    String leader() {
        return leader;
    }

    /** Returns the leader, or else the candidate that has this member's vote, or null. */
    @Nullable
    String expectedLeader() {
        return leader != null ? leader : votedFor;
    }

    boolean isLeader() {
        return role == Role.LEADER;
    }

    HardState hardState() {
        return new HardState(term, votedFor);
    }

    /** Advances to a higher term and clears the vote and the known leader. No other method changes the term. */
    void enterTerm(long newTerm) {
        if (newTerm <= term) {
            throw new IllegalStateException("new term " + newTerm + " is not higher than the current term " + term);
        }
        term = newTerm;
        votedFor = null;
        leader = null;
    }

    void vote(String candidate) {
        if (votedFor != null && !votedFor.equals(candidate)) {
            throw new IllegalStateException(
                    "cannot vote for " + candidate + " in term " + term + " after voting for " + votedFor);
        }
        votedFor = candidate;
    }

    void become(Role newRole, @Nullable String newLeader) {
        role = newRole;
        leader = newLeader;
        ballot.clear();
    }

    /** Returns the votes of the election or pre-vote in progress. */
    Ballot ballot() {
        return ballot;
    }

    void restartTimer(long nowNanos) {
        if (timeoutNanos < config.electionTimeoutNanos()) {
            restartWithNewTimeout(nowNanos); // Replace the shortened timeout with a regular one.
        } else {
            timerStartNanos = nowNanos;
        }
    }

    void restartWithNewTimeout(long nowNanos) {
        timerStartNanos = nowNanos;
        timeoutNanos = config.electionTimeoutNanos() + random.nextLong(config.electionTimeoutNanos());
    }

    /** Shortens the election timer so that it expires at a random time within the next {@code nanos}. */
    void shortenTimer(long nowNanos, long nanos) {
        long remaining = random.nextLong(Math.max(1, (long) (stretch * (double) nanos)));
        if (remaining < timerEndNanos() - nowNanos) {
            timerStartNanos = nowNanos;
            timeoutNanos = remaining;
        }
    }

    /** Sets the election timer to expire after {@code nanos}. */
    void expireAfter(long nowNanos, long nanos) {
        timerStartNanos = nowNanos;
        timeoutNanos = nanos;
    }

    boolean timerExpired(long nowNanos) {
        return nowNanos - timerEndNanos() >= 0;
    }

    long timerEndNanos() {
        boolean shortened = timeoutNanos < config.electionTimeoutNanos();
        return timerStartNanos + (shortened ? timeoutNanos : (long) (stretch * (double) timeoutNanos));
    }

    /** Returns by how much {@link #stretchTimer} has lengthened the shortest election timeout. */
    long stretchNanos() {
        return (long) ((stretch - 1) * (double) config.electionTimeoutNanos());
    }

    /** See {@link RaftCore#stretchTimeouts}. */
    void stretchTimer(double factor) {
        stretch = factor;
    }

    void heardFromLeader(long nowNanos) {
        leaderContactNanos = nowNanos;
        restartTimer(nowNanos);
    }

    /**
     * Returns whether this member is a follower that has received a message from its leader within the minimum election
     * timeout (Ongaro, 4.2.3).
     */
    boolean leaderHeardRecently(long nowNanos) {
        return role == Role.FOLLOWER && leader != null && nowNanos - leaderContactNanos < config.electionTimeoutNanos();
    }

    void compensateForPause(long nanos, long nowNanos) {
        timerStartNanos = earlier(timerStartNanos + nanos, nowNanos);
        leaderContactNanos = earlier(leaderContactNanos + nanos, nowNanos);
    }

    /** Returns the earlier of two readings of a clock that may wrap around. */
    static long earlier(long aNanos, long bNanos) {
        return aNanos - bNanos < 0 ? aNanos : bNanos;
    }

    /**
     * Returns the first election timeout after this member starts. If the settings name a preferred leader, that member
     * gets a shorter first timeout than the other members, so it usually campaigns first. Later timeouts are chosen
     * without regard to the preferred leader. Raft's safety never depends on which member is preferred.
     */
    private long firstTimeout() {
        long timeout = config.electionTimeoutNanos();
        String preferred = config.preferredLeader();
        if (preferred == null) {
            return timeout + random.nextLong(timeout);
        }
        return preferred.equals(config.self())
                ? timeout + random.nextLong(Math.max(1, timeout / 5))
                : timeout + timeout / 2 + random.nextLong(Math.max(1, timeout / 2));
    }
}
