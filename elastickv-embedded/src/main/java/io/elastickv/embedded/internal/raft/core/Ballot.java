package io.elastickv.embedded.internal.raft.core;

import java.util.ArrayList;
import java.util.List;

/**
 * Counts the votes that a candidate has received, and decides whether the candidate is elected.
 *
 * <p>A candidate always needs a majority, so that each term has at most one leader. Raft also relies on that majority
 * to prove that the new leader has every committed entry: at least one of the voters has acknowledged the entry, still
 * stores it, and rejects every candidate that lacks it (Ongaro, 3.6.3).
 *
 * <p>A voter that may have lost the tail of its log (see {@link LogLossRecovery}) votes only if its operator has
 * accepted data loss. Such a voter reports the highest term from which it may have lost entries. It can no longer
 * reject a candidate for lacking those entries, so a majority alone is not enough. For each reported term, one of two
 * conditions must also hold:
 *
 * <ul>
 *   <li>The candidate has a majority even without the voters that may have lost entries of the reported term.
 *   <li>So many of the candidate's voters may have lost entries of the reported term that all other voters together are
 *       not a majority. Waiting for more votes is then pointless. The group continues from the candidate's log, and any
 *       entries that this log lacks are lost.
 * </ul>
 *
 * <p>If the candidate's last entry has term T, a voter's possible loss of entries from terms before T is ignored. The
 * leader of term T passed these same election checks, so it had all entries of earlier terms. The candidate's log
 * matches that leader's log up to the candidate's last entry, so the candidate has them too.
 */
final class Ballot {

    private record Vote(String voter, long forgottenUpToTerm) {}

    private final Members members;
    private final ArrayList<Vote> granted = new ArrayList<>();

    Ballot(Members members) {
        this.members = members;
    }

    void clear() {
        granted.clear();
    }

    /**
     * Records a vote. A repeated vote from the same voter is ignored.
     *
     * @param forgottenUpToTerm the highest term whose entries the voter may have lost, or 0 if the voter's log is
     *     intact
     */
    void grant(String voter, long forgottenUpToTerm) {
        if (granted.stream().noneMatch(vote -> vote.voter.equals(voter))) {
            granted.add(new Vote(voter, forgottenUpToTerm));
        }
    }

    /** Returns whether the votes elect a candidate whose last entry has the term {@code lastTerm}. */
    boolean elects(long lastTerm) {
        List<Vote> votes = votes();
        int others = members.voters() - members.quorum();
        return votes.size() >= members.quorum()
                && votes.stream()
                        .allMatch(vote -> isLossIrrelevant(vote, lastTerm, votes)
                                || votes.size() - countIntact(vote.forgottenUpToTerm, votes) > others);
    }

    /**
     * Returns whether waiting for more votes is pointless, because either every voter has voted for the candidate or
     * the votes prove that the candidate has all committed entries.
     */
    boolean isComplete(long lastTerm) {
        return votes().size() == members.voters() || provesAllCommitted(lastTerm);
    }

    /** Returns whether the votes prove that the candidate has every entry that was ever committed. */
    boolean provesAllCommitted(long lastTerm) {
        List<Vote> votes = votes();
        return votes.stream().allMatch(vote -> isLossIrrelevant(vote, lastTerm, votes));
    }

    /** Returns whether the entries that the voter may have lost, if any, are irrelevant to this election. */
    private boolean isLossIrrelevant(Vote vote, long lastTerm, List<Vote> votes) {
        return vote.forgottenUpToTerm == 0
                || vote.forgottenUpToTerm < lastTerm
                || countIntact(vote.forgottenUpToTerm, votes) >= members.quorum();
    }

    private static int countIntact(long term, List<Vote> votes) {
        return (int)
                votes.stream().filter(vote -> vote.forgottenUpToTerm < term).count();
    }

    /** Returns the votes from members that are voters in the current configuration. */
    private List<Vote> votes() {
        return granted.stream().filter(vote -> members.isVoter(vote.voter)).toList();
    }
}
