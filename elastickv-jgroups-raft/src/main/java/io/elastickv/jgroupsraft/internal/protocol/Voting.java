package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Elected;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Poll;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Received;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Vote;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jspecify.annotations.Nullable;

/**
 * Runs elections. As in jgroups-raft, a coordinator starts a term, collects the ends of the logs, and names the leader.
 *
 * <p>A node votes only for the poll that raises its term. The durable term therefore also records the vote, and no node
 * votes twice in a term, even across a restart. A coordinator names at most one leader per term, and the leader accepts
 * only if it still remembers its own vote.
 *
 * <p>Any member without a leader may coordinate, with delays that follow the order of the view. A pre-vote comes first,
 * so a node that cannot win raises no terms and cannot disturb a working leader.
 */
final class Voting {

    /** Nodes beyond this position in the view wait equally long. A view may contain many nodes that are not members. */
    private static final int MAX_RANK = 4;

    private final Consensus node;
    private final SafeElection election;
    private final Random random;
    private @Nullable Ballot preVotes;
    private @Nullable Ballot votes;
    private @Nullable Address votedFor;
    private boolean mayAccept;
    private long preVoteNumber;
    private long preVoteStartedAt;
    private long nextAttemptAt;
    private long electionEndsAt;
    private long viewChangedAt;
    private long givesWayUntil = Long.MAX_VALUE;
    private String problem = "No election has been attempted yet.";

    Voting(Consensus node, SafeElection election, Random random) {
        this.node = node;
        this.election = election;
        this.random = random;
    }

    @Nullable
    Address votedFor() {
        return votedFor;
    }

    boolean isCoordinating() {
        return preVotes != null || votes != null;
    }

    /** Returns why the last attempt found no leader, or null if this node knows a leader. */
    @Nullable
    String problem() {
        if (node.leader() != null) {
            return null;
        }
        return mayCoordinate() ? problem : "This node does not vote, and no leader has contacted it yet.";
    }

    void tick() {
        if (node.leader() != null || node.now() < Math.max(nextAttemptAt, electionEndsAt) || !mayCoordinate()) {
            return;
        }
        if (preVotes != null) {
            problem = preVotes.problem();
        }
        // Answers to the previous attempt stay valid for a while, because the network may be slower than the retry.
        if (preVotes == null || node.now() > preVoteStartedAt + node.timing.electionNanos()) {
            preVotes = new Ballot(node.address(), ++preVoteNumber);
            preVoteStartedAt = node.now();
        }
        scheduleAttempt(1);
        poll(preVotes);
    }

    /** Starts a new term and asks for binding votes, without a pre-vote. */
    void startElection() {
        startElection(node.term() + 1);
    }

    void onPoll(Received message, Poll poll) {
        if (message.clusterId() == 0 && !node.log.members().isFounded() && !node.raft.allowsFounding()) {
            return;
        }
        if (poll.preVote() > 0) {
            if (node.leader() == null && node.now() >= electionEndsAt) {
                node.send(message.from(), ownVote(poll.preVote()));
                if (preVotes != null && message.from().compareTo(node.address()) < 0 && mayGiveWay()) {
                    // Two coordinators that start the same term would split the votes. Comparing the addresses
                    // lets exactly one of them give way, even if their views differ.
                    problem = preVotes.problem();
                    preVotes = null;
                }
            }
        } else if (message.term() > node.term()) {
            vote(message.term(), message.from());
            node.send(message.from(), ownVote(0));
        }
    }

    /** Limits the time for giving way, because the other coordinator may be unable to receive any votes. */
    private boolean mayGiveWay() {
        givesWayUntil = Math.min(givesWayUntil, node.now() + node.timing.electionNanos());
        return node.now() < givesWayUntil;
    }

    /** Counts a pre-vote of any term, or a binding vote of the current term. */
    void onVote(Received message, Vote vote) {
        Ballot ballot = vote.preVote() > 0 ? preVotes : votes;
        if (ballot != null && ballot.preVote == vote.preVote()) {
            ballot.add(message.from(), message.sender(), message.term(), vote);
            count(ballot);
        }
    }

    void onElected(Address coordinator, Elected elected) {
        if (mayAccept && coordinator.equals(votedFor) && elected.leader().equals(node.address())) {
            node.lead(elected.members());
        }
    }

    /** Makes sure that this node does not become the leader because of a vote that it has already sent. */
    void withdrawCandidacy() {
        mayAccept = false;
    }

    void termChanged() {
        votedFor = null;
        mayAccept = false;
        preVotes = null;
        votes = null;
    }

    void leaderFound() {
        mayAccept = false;
        preVotes = null;
        votes = null;
        electionEndsAt = 0;
        givesWayUntil = Long.MAX_VALUE;
    }

    void leaderLost() {
        problem = "The leader was lost, and an election is in progress.";
        scheduleAttempt(0);
    }

    void viewChanged() {
        viewChangedAt = node.now();
        preVotes = null;
        scheduleAttempt(0);
    }

    private void startElection(long term) {
        vote(term, node.address());
        votes = new Ballot(node.address(), 0);
        election.countRound();
        poll(votes);
    }

    private void vote(long term, Address coordinator) {
        node.advanceTerm(term);
        votedFor = coordinator;
        mayAccept = true;
        // A longer election timeout indicates slow disks or a slow network, where the votes also take longer.
        electionEndsAt =
                node.now() + Math.max(TimeUnit.MILLISECONDS.toNanos(election.voteTimeout()), node.timing.voteNanos());
        nextAttemptAt = electionEndsAt + delay(0);
        if (node.now() >= givesWayUntil) {
            // Coordinators that no longer give way avoid repeated split votes by a random delay, as in standard Raft.
            nextAttemptAt += (long) (random.nextDouble() * node.timing.electionNanos());
        }
    }

    private void poll(Ballot ballot) {
        for (Address address : node.view()) {
            if (!address.equals(node.address())) {
                node.send(address, new Poll(ballot.preVote));
            }
        }
        ballot.add(node.address(), node.self, node.term(), ownVote(ballot.preVote));
        count(ballot);
    }

    private void count(Ballot ballot) {
        // A node in the view that has not answered may belong to an existing cluster, whose leader will soon call.
        boolean mayFound = ballot.hasVotesOf(node.view()) || node.now() - viewChangedAt > node.timing.electionNanos();
        Elected winner = ballot.winner(mayFound);
        if (winner == null) {
            return;
        }
        if (ballot.preVote > 0) {
            startElection(Math.max(node.term(), ballot.highestTerm()) + 1);
            return;
        }
        votes = null;
        if (winner.leader().equals(node.address())) {
            onElected(node.address(), winner);
        } else {
            node.send(winner.leader(), winner);
        }
    }

    private Vote ownVote(long preVote) {
        RaftLog log = node.log;
        // After an interrupted member change, a learner may be the only node that can win. The learner then commits
        // the first entry of its term and hands over. A ballot prefers every candidate that has a seat.
        boolean eligible = (log.members().isFounded() || isMember()) && couldServe();
        return new Vote(preVote, log.lastTerm(), log.last(), log.members(), eligible);
    }

    /** A leader replicates only to its view, and applies no entries while it lacks or installs a snapshot. */
    private boolean couldServe() {
        return node.mayHoldMajority(node.view()) && !node.delivery.hasGap() && !node.snapshots.isInstalling();
    }

    private boolean mayCoordinate() {
        return !node.view().isEmpty() && isMember();
    }

    /**
     * Returns whether this node is or may still be a member. A node whose removal is not known to be committed may be
     * the only node that can win (Raft dissertation, section 4.2.2).
     */
    private boolean isMember() {
        Members members = node.log.members();
        return members.isFounded()
                ? node.log.hasSeatSince(node.commitIndex(), node.self)
                : members.seats().containsKey(node.self.name()) && node.raft.allowsFounding();
    }

    private void scheduleAttempt(int extraHeartbeats) {
        nextAttemptAt = node.now() + delay(extraHeartbeats);
    }

    private long delay(int extraHeartbeats) {
        int heartbeats = extraHeartbeats + Math.min(rank(), MAX_RANK);
        return heartbeats == 0 ? 0 : (long) ((heartbeats + random.nextDouble() / 2) * node.timing.heartbeatNanos());
    }

    /** Returns how many nodes before this node in the view may be members. Learners and clients do not count. */
    private int rank() {
        int rank = 0;
        for (Address earlier : node.view()) {
            if (earlier.equals(node.address())) {
                break;
            }
            if (node.mayBeMember(earlier)) {
                rank++;
            }
        }
        return rank;
    }
}
