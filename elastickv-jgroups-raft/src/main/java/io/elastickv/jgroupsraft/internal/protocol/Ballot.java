package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Elected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Vote;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jgroups.Address;
import org.jspecify.annotations.Nullable;

/**
 * The votes that an election's coordinator has collected in one round of voting. A voter does not choose a candidate.
 * It reports how far its log reaches, and the coordinator picks the leader.
 *
 * <p>The node that collects the votes (the coordinator) applies Raft's voting rule (section 5.4.1) on behalf of all
 * voters. A voter counts as supporting every candidate whose log is at least as up to date as the voter's log. A
 * candidate wins if a majority of the group's members support it. Nodes can disagree about who the members are, so each
 * candidate is judged by the member list in its <em>own</em> log.
 */
final class Ballot {

    private record Voter(Address address, Identity identity, Vote vote) {
        boolean hasSeat() {
            return vote.members().hasSeat(identity);
        }
    }

    private static final Comparator<Voter> BY_LOG = Comparator.<Voter>comparingLong(
                    voter -> voter.vote().lastTerm())
            .thenComparingLong(voter -> voter.vote().lastIndex());

    /**
     * The sequence number of the pre-vote (a non-binding trial election) for which this ballot collects votes, or 0 in
     * a real election.
     */
    final long preVote;

    private final Address coordinator;
    private final Map<Address, Voter> voters = new LinkedHashMap<>();
    private long highestTerm;

    Ballot(Address coordinator, long preVote) {
        this.coordinator = coordinator;
        this.preVote = preVote;
    }

    void add(Address address, Identity identity, long term, Vote vote) {
        voters.putIfAbsent(address, new Voter(address, identity, vote));
        highestTerm = Math.max(highestTerm, term);
    }

    long highestTerm() {
        return highestTerm;
    }

    boolean hasVotesOf(Collection<Address> addresses) {
        return voters.keySet().containsAll(addresses);
    }

    /**
     * Returns the winner, or null if no candidate has enough votes yet.
     *
     * <p>If several candidates could win, the member that coordinates the election prefers itself. A leader must be
     * able to reach the voters. The coordinator has received their votes, which proves that it can reach them.
     */
    @Nullable
    Elected winner(boolean mayFound) {
        Comparator<Voter> preference = Comparator.comparing(Voter::hasSeat)
                .thenComparing(voter -> voter.address().equals(coordinator))
                .thenComparing(BY_LOG);
        for (Voter candidate :
                voters.values().stream().sorted(preference.reversed()).toList()) {
            Members members = candidate.vote().members();
            if (!candidate.vote().eligible()) {
                continue;
            }
            if (members.isFounded() && supporters(candidate).size() >= members.majority()) {
                return new Elected(candidate.address(), members);
            }
            Members founded = !members.isFounded() && mayFound ? found(members) : null;
            if (founded != null) {
                return new Elected(candidate.address(), founded);
            }
        }
        return null;
    }

    /** Explains to an operator why there is no winner. */
    String problem() {
        Voter best = voters.values().stream().max(BY_LOG).orElseThrow();
        Members members = best.vote().members();
        List<String> answered = voters.values().stream()
                .map(voter -> voter.identity().name())
                .sorted()
                .toList();
        if (!members.isFounded()) {
            return "The first election needs all founding members " + members.names()
                    + ", each configured with the same members. These nodes have answered: " + answered + ".";
        }
        List<String> replaced = voters.values().stream()
                .map(Voter::identity)
                .filter(node -> members.seats().containsKey(node.name()) && !members.hasSeat(node))
                .map(Identity::name)
                .toList();
        return "An election needs " + members.majority() + " of the members " + members.names()
                + ". These members are able to vote: " + supporters(best) + "."
                + (replaced.isEmpty()
                        ? ""
                        : " These members have lost their data and cannot vote: " + replaced
                                + ". If a majority has lost its data, restore a backup into a new cluster.");
    }

    private List<String> supporters(Voter candidate) {
        return voters.values().stream()
                .filter(voter -> candidate.vote().members().hasSeat(voter.identity()))
                .filter(voter -> BY_LOG.compare(voter, candidate) <= 0)
                .map(voter -> voter.identity().name())
                .distinct()
                .toList();
    }

    /**
     * Returns the members of a new cluster, or null if no cluster may be founded. Founding requires that all founding
     * members have voted with empty logs, and that no voter belongs to another cluster.
     *
     * <p>A majority of empty logs does not prove that no cluster exists yet, so founding a cluster needs the votes of
     * all founding members. Suppose that A and B have committed entries that C never received, and B then loses its
     * data. B and C are now a majority with empty logs. Without waiting for A's vote, they would found a second
     * cluster.
     */
    private @Nullable Members found(Members founders) {
        SortedMap<String, Long> seats = new TreeMap<>();
        for (Voter voter : voters.values()) {
            if (voter.vote().members().equals(founders)
                    && founders.seats().containsKey(voter.identity().name())) {
                seats.putIfAbsent(voter.identity().name(), voter.identity().storageId());
            }
        }
        Members founded = Members.founded(seats);
        // Do not found a cluster if a voter's log entries may come from a different cluster. A voter with entries must
        // therefore report exactly the ID of the cluster that is being founded. A voter that has entries but has lost
        // its checkpoints no longer knows its cluster ID. The origin of its entries is unknown, so that voter prevents
        // the founding too.
        boolean otherCluster = voters.values().stream()
                .map(Voter::vote)
                .anyMatch(vote -> vote.lastIndex() > 0 && vote.members().clusterId() != founded.clusterId());
        return seats.size() == founders.seats().size() && !otherCluster ? founded : null;
    }
}
