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
 * <p>A member that may have lost the tail of its log therefore votes only if an operator has accepted data loss.
 *
 * <p>Each vote reports the highest term from which the voter may have lost log entries. The loss may extend to all
 * earlier terms too. Besides having a majority, the candidate must meet one of two conditions for each reported term:
 *
 * <ul>
 *   <li>The candidate has votes from a majority that cannot have lost entries of that term.
 *   <li>So many voters report a possible loss that a majority without them is impossible, for example two of three
 *       voters. Waiting for more votes is then pointless. The group continues from the candidate's log, and any entries
 *       that the candidate lacks are lost.
 * </ul>
 *
 * <p>The candidate ignores a reported loss that is older than the term of the candidate's last entry. For example,
 * suppose that the candidate's last entry has term 5. A voter's loss of entries from term 4 or earlier is then
 * harmless, for two reasons:
 *
 * <ul>
 *   <li>When the leader of term 5 was elected, it had all committed entries of earlier terms. The only exceptions are
 *       entries that the group had already given up as lost.
 *   <li>The candidate has an entry from the leader of term 5. By Raft's log matching property, the candidate also has
 *       all entries that precede this entry in that leader's log.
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
