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
 * <p>A voter that may have lost the tail of its log (see {@link LogLossRecovery}) votes only if the operator has
 * accepted data loss. Such a voter might vote for a candidate that lacks committed entries, because the voter may have
 * lost those entries too. A majority alone is then not enough.
 *
 * <p>With its vote, such a voter reports the highest term from which it may have lost entries. A voter counts as
 * <em>uncertain</em> for a term if it voted for the candidate and may have lost entries of that term. For each reported
 * term, one of these two conditions must hold in addition to the majority:
 *
 * <ul>
 *   <li>The candidate has a majority even without the uncertain voters (those that may have lost entries).
 *   <li>So many voters are uncertain that the rest of the group's voters are not a majority. No further vote could then
 *       give the candidate a majority without uncertain voters, so waiting is pointless. The group continues from the
 *       candidate's log, and any entries that this log lacks are lost.
 * </ul>
 *
 * <p>If the candidate's last entry has term T, it does not matter that a voter may have lost entries from terms before
 * T. The leader of term T was elected under the rules of this class, so it had all committed entries of earlier terms,
 * unless they had already been given up as lost. The candidate's log matches that leader's log up to an entry of term
 * T, so the candidate has those earlier entries too.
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
