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
 *   <li>A majority votes for the candidate, and none of these voters reports lost entries of term 4 or later. The
 *       candidate then has every committed entry of term 4, because otherwise at least one of these voters would have
 *       refused its vote.
 *   <li>So many voters report a possible loss of entries of term 4 or later that the remaining voters cannot form a
 *       majority. For example, two of three voters report such a loss. Winning in the first way is then impossible, so
 *       any majority of votes elects the candidate. Entries that the candidate lacks are lost.
 * </ul>
 *
 * <p>A voter may have lost log entries. The loss does not affect the election if the candidate's last entry has a later
 * term than the lost entries. For example, suppose that the lost entries have term 4 and the candidate's last entry has
 * term 5. The candidate then already has the committed entries of term 4:
 *
 * <ul>
 *   <li>The leader of term 5 had all committed entries of term 4 when it was elected. (Entries that an earlier data
 *       loss removed from the whole group do not count.)
 *   <li>The candidate has an entry from the leader of term 5. A Raft member accepts an entry only if it has all the
 *       leader's earlier entries, so the candidate has those entries too.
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
