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
 * <p>A majority of votes proves too little if a voter has lost the tail of its log (see {@link LogLossRecovery}). For
 * example, members A and B store a committed entry that member C lacks. If B loses the entry, B's vote can elect C, and
 * the committed entry is gone.
 *
 * <p>A member that may have lost the tail of its log normally does not vote. An operator can let the member vote by
 * accepting data loss.
 *
 * <p>A voter that may have lost log entries says so in its vote. For example, the vote says "I may have lost entries of
 * term 4 or earlier". The candidate checks each reported loss separately. In the example, the candidate can win despite
 * the loss in one of two ways:
 *
 * <ul>
 *   <li>The candidate wins safely if it has a majority even without the voters that report lost entries of term 4 or
 *       later. Every committed entry of term 4 is then still stored by at least one voter in that majority. That voter
 *       would not have voted for a candidate that lacks the entry.
 *   <li>The candidate wins with any majority if a safe election is impossible, because too many voters have lost
 *       entries. For example, two of three voters report that they may have lost entries of term 4 or later. The
 *       remaining voter is no majority, so no election can prove that a candidate has all committed entries of term 4.
 *       Entries that the winner lacks are lost.
 * </ul>
 *
 * <p>A voter's loss of log entries does not affect the election if the candidate's last entry has a later term than all
 * the lost entries. If any of the lost entries were committed, such a candidate is sure to have them. Two rules of Raft
 * together guarantee this:
 *
 * <ul>
 *   <li>A newly elected leader has all committed entries of earlier terms. For example, the leader of term 5 has every
 *       committed entry of term 4. The only exceptions are entries that the whole group had already lost for good.
 *   <li>A member accepts an entry only if the member already has everything that precedes the entry in the leader's
 *       log. For example, a candidate that has an entry of term 5 also has all entries of term 4 that the leader of
 *       term 5 had.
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

    /** Returns whether the candidate is known to have every committed entry that this voter may have lost. */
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
