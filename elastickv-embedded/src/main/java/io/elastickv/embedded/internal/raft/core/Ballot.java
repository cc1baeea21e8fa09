package io.elastickv.embedded.internal.raft.core;

import java.util.ArrayList;
import java.util.List;

/**
 * Counts the votes that a candidate has received, and decides whether the candidate is elected.
 *
 * <p>A candidate always needs a majority, so that each term has at most one leader. Raft also relies on that majority
 * to prove that the new leader has every committed entry: at least one of the voters has acknowledged the entry, still
 * stores it, and rejects every candidate that lacks it (Ongaro, 3.6.3). This argument fails for a voter that may have
 * lost the tail of its log (see {@link LogLossRecovery}). Such a voter proves nothing about the terms whose entries it
 * may have lost, and it votes only if its operator has accepted data loss. For each of the affected terms, one of two
 * conditions must therefore hold:
 *
 * <ul>
 *   <li>The candidate has the votes of a majority whose logs are intact for that term.
 *   <li>So many of the candidate's voters may have lost entries of that term that no intact majority can exist, even if
 *       all remaining voters respond. Any missing entries are then lost, and the group continues from the candidate's
 *       log.
 * </ul>
 *
 * <p>Terms before the term of the candidate's last entry are ignored. The leader that created that entry was elected
 * under the same rule and had all entries of earlier terms, so every log that contains the entry has them too.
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
