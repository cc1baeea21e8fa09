package io.elastickv.embedded.internal.raft.core;

import java.util.ArrayList;
import java.util.List;

/**
 * The votes given to a candidate, and whether they elect it.
 *
 * <p>A majority is needed in any case, so that a term has one leader. That the leader has everything that was committed
 * follows in Raft from the majority's memory: one of them has acknowledged the entry, still has it, and votes for
 * nobody without it (Ongaro, 3.6.3). A voter that has lost its memory is no such witness for the terms that it may have
 * forgotten, and votes only if its operator accepts that the group goes on without what nobody has any more. So for
 * each of those terms one of two must hold:
 *
 * <ul>
 *   <li>a majority of the voters, among those that vote for the candidate, remembers it; or
 *   <li>so many of them have forgotten it that no majority can remember it, whoever else may come. Then what is missing
 *       is lost, and the group goes on from the candidate's log.
 * </ul>
 *
 * <p>Terms before that of the candidate's last entry do not count: the leader that proposed this entry was elected by
 * the same rule, had everything of earlier terms, and so has whoever has its entry.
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
     * Counts a vote by voter: a second one of the same voter changes nothing.
     *
     * @param forgottenUpToTerm 0 if the voter has forgotten nothing
     */
    void grant(String voter, long forgottenUpToTerm) {
        if (granted.stream().noneMatch(vote -> vote.voter.equals(voter))) {
            granted.add(new Vote(voter, forgottenUpToTerm));
        }
    }

    /** Whether a candidate is elected whose last entry has {@code lastTerm}. */
    boolean elects(long lastTerm) {
        List<Vote> votes = votes();
        int others = members.voters() - members.quorum();
        return votes.size() >= members.quorum()
                && votes.stream()
                        .allMatch(vote -> isRemembered(vote, lastTerm, votes)
                                || votes.size() - remembering(vote.forgottenUpToTerm, votes) > others);
    }

    /** Whether every voter has voted for the candidate, or a majority that remembers everything that it may lack. */
    boolean isComplete(long lastTerm) {
        return votes().size() == members.voters() || remembersAll(lastTerm);
    }

    /** Whether the votes prove that the candidate has all that was ever committed. */
    boolean remembersAll(long lastTerm) {
        List<Vote> votes = votes();
        return votes.stream().allMatch(vote -> isRemembered(vote, lastTerm, votes));
    }

    /** Whether it does not matter what a voter has forgotten. */
    private boolean isRemembered(Vote vote, long lastTerm, List<Vote> votes) {
        return vote.forgottenUpToTerm == 0
                || vote.forgottenUpToTerm < lastTerm
                || remembering(vote.forgottenUpToTerm, votes) >= members.quorum();
    }

    private static int remembering(long term, List<Vote> votes) {
        return (int)
                votes.stream().filter(vote -> vote.forgottenUpToTerm < term).count();
    }

    /** Those of members that vote in the configuration in effect. */
    private List<Vote> votes() {
        return granted.stream().filter(vote -> members.isVoter(vote.voter)).toList();
    }
}
