package io.elastickv.embedded.internal.raft.core;

/**
 * The decisions on which Raft's safety depends, with one method per decision. Production code always uses
 * {@link #RAFT}. The methods can be overridden only so that tests can inject a wrong decision and verify that the
 * simulation detects it.
 */
class Rules {

    static final Rules RAFT = new Rules();

    Rules() {}

    /** Returns whether a leader may commit an entry of {@code entryTerm} by counting its replicas (Ongaro, 3.6.2). */
    boolean commitsByCounting(long entryTerm, long currentTerm) {
        return entryTerm == currentTerm;
    }

    /** Returns the index up to which a follower may commit (Ongaro, figure 3.1). */
    long committable(long leaderCommitIndex, long verifiedIndex, long lastIndex) {
        return Math.min(leaderCommitIndex, verifiedIndex);
    }

    /**
     * Returns whether a leader may serve reads. The leader does not know the latest commit index until it has committed
     * the first entry of its term (Ongaro, 6.4).
     */
    boolean servesReads(long commitIndex, long termStartIndex) {
        return commitIndex >= termStartIndex;
    }

    /** Returns the number of voters that must confirm a ReadIndex round (Ongaro, 6.4). */
    int readQuorum(int quorum) {
        return quorum;
    }

    /**
     * Returns whether the leader may answer a follower's ReadIndex request without contacting the other followers. That
     * is allowed if the leader and this follower together form a majority.
     *
     * <p>A follower sends a ReadIndex request on behalf of reads that have already begun. By sending the request in the
     * leader's term, the follower confirms that the leader is still in office. The leader confirms the same by
     * responding in that term. If these two members form a majority, a majority has confirmed the leadership after the
     * reads began, as ReadIndex requires.
     */
    boolean confirmsItsOwnReads(boolean bothVote, int quorum) {
        return bothVote && quorum <= 2;
    }

    /** Returns the ReadIndex round that a response confirms. */
    long answeredRound(long roundInAnswer, long currentRound) {
        return roundInAnswer;
    }

    /**
     * Returns how long the leader may rely on a leader lease that it requested for {@code askedNanos}. The result is a
     * tenth shorter, because the lease expires early on a follower whose clock runs faster than the leader's.
     */
    long usableLease(long askedNanos) {
        return askedNanos - askedNanos / 10;
    }

    /**
     * Returns whether a leader releases its leader lease when it instructs another member to campaign as part of a
     * leadership transfer (Ongaro, 6.4.1).
     */
    boolean releasesLease() {
        return true;
    }

    /**
     * Returns whether a member that has granted a leader lease refuses to vote for other candidates until the lease
     * expires.
     */
    boolean keepsPromises() {
        return true;
    }

    /**
     * Returns whether a restarted member refrains from voting until any leader lease that it may have granted before
     * the restart has expired.
     */
    boolean remembersPromises() {
        return true;
    }

    /**
     * Returns the configuration in effect. A configuration takes effect as soon as it is in the log, whether committed
     * or not (Ongaro, 4.1).
     */
    Configuration inEffect(Configurations configurations, long commitIndex) {
        return configurations.latest();
    }

    /**
     * Returns whether another membership change may start, which requires the previous change to be committed (Ongaro,
     * 4.1).
     */
    boolean mayChange(long configurationIndex, long commitIndex) {
        return configurationIndex <= commitIndex;
    }

    /**
     * Returns whether the leader has committed an entry of its own term, which must precede any membership change
     * (errata to Ongaro, 4.1).
     */
    boolean mayChangeInTerm(long commitIndex, long termStartIndex) {
        return commitIndex >= termStartIndex;
    }

    /** Returns whether learners count toward majorities (Ongaro, 4.2.1). */
    boolean learnersCount() {
        return false;
    }

    /** Returns whether a member votes normally although it may have lost acknowledged entries. */
    boolean votesWithoutMemory() {
        return false;
    }

    /**
     * Returns whether a member assumes, without verification, that its committed entries match those of any leader.
     * Raft normally guarantees this, but the guarantee does not hold after an operator has accepted data loss.
     */
    boolean takesCommittedForAgreed() {
        return false;
    }

    /**
     * Returns whether the leader uses a separate timer to remind a follower that it needs a snapshot. The heartbeat
     * timer is not sufficient: the messages that the leader sends to confirm reads restart the heartbeat timer, so it
     * may never fire while reads keep arriving.
     */
    boolean repeatsSnapshotNoticeUnderLoad() {
        return true;
    }

    /**
     * Returns whether a snapshot at {@code index} may replace a state machine that has applied {@code appliedIndex}.
     */
    boolean acceptsSnapshot(long index, long appliedIndex) {
        return index > appliedIndex;
    }

    /**
     * Returns the index up to which committed entries may be read from the log on disk. Beyond that index, the disk may
     * still hold a deposed leader's entries, because the entries that overwrite them are still being written.
     */
    long readable(long durableIndex, long lastIndex) {
        return durableIndex;
    }

    /**
     * Returns whether a member that installs a snapshot keeps the log entries that follow the snapshot. It keeps them
     * only if its log has an entry with the index and term of the snapshot's last entry (Ongaro, figure 5.3).
     */
    boolean keepsSuffix(boolean entryMatches) {
        return entryMatches;
    }
}
