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
 * accepted data loss. Its vote does not prove that the candidate has the committed entries of the terms that the loss
 * affects. For each affected term, the candidate must therefore meet one of two conditions in addition to having a
 * majority:
 *
 * <ul>
 *   <li>A majority of all voters has voted for the candidate and has lost no entries of that term.
 *   <li>So many voters have reported a possible loss of that term's entries with their votes that the voters without a
 *       loss cannot form a majority. Waiting for such a majority is then pointless. The group continues from the
 *       candidate's log, and any entries that this log lacks are lost.
 * </ul>
 *
 * <p>A voter's possible loss of entries is ignored if it affects only terms before the term of the candidate's last
 * entry. The leader that created the candidate's last entry was elected under the same rules and had all entries of
 * earlier terms. Every log that contains that entry therefore has the earlier entries too.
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
