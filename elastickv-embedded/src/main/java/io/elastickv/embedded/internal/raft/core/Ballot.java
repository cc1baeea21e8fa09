package io.elastickv.embedded.internal.raft.core;

import java.util.ArrayList;
import java.util.List;

/**
 * Counts the votes that a candidate has received, and decides whether the candidate is elected.
 *
 * <p>A candidate always needs the votes of a majority, so that each term has at most one leader.
 *
 * <p>In Raft, the majority also proves that the new leader has every committed entry (Ongaro, 3.6.3). For each
 * committed entry, at least one voter in the majority has acknowledged the entry and still stores it. That voter would
 * not vote for a candidate that lacks the entry.
 *
 * <p>A majority of votes is not enough if a voter may have lost the tail of its log (see {@link LogLossRecovery}). The
 * voter may have lost committed entries, and would then not notice that the candidate lacks those entries too. A voter
 * with such a loss votes only if the operator has accepted data loss.
 *
 * <p>Each vote reports the highest term from which the voter may have lost log entries. A voter is <em>uncertain</em>
 * about a term if it voted for the candidate and may have lost entries of that term. The candidate needs a majority,
 * and for each reported term one of these two conditions must also hold:
 *
 * <ul>
 *   <li>The candidate has a majority even without the uncertain voters (those that may have lost entries).
 *   <li>So many voters are uncertain (may have lost entries) that all other voters together are less than a majority.
 *       Waiting for more votes is then pointless, because a majority without uncertain voters is impossible. The group
 *       continues from the candidate's log, and any entries that the candidate lacks are lost.
 * </ul>
 *
 * <p>A voter's lost entries do not matter if they are from terms before T, where T is the term of the candidate's last
 * entry. The candidate is known to have the committed entries of those earlier terms:
 *
 * <ul>
 *   <li>The leader of term T was elected under the rules of this class. Except for entries that had already been given
 *       up as lost, that leader had all committed entries from terms before T.
 *   <li>The candidate has an entry of term T. Up to that entry, the candidate's log is identical to the log of the
 *       leader of term T, so it includes the entries from earlier terms.
 * </ul>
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
     * Returns whether the candidate has no reason to wait for more votes. The result is true if every voter has voted
     * for the candidate. It is also true if the votes already prove that the candidate has all committed entries.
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
