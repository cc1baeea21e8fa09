package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftLog;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Elected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Poll;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Vote;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jspecify.annotations.Nullable;

/**
 * Runs elections. As in jgroups-raft, one node acts as the election's coordinator. The coordinator starts a new term,
 * asks every node how far its log reaches, and then names the leader.
 *
 * <p>A node votes at most once per term, even across restarts. The node votes only if the request's term is higher than
 * the node's own term, and stores the higher term on disk before voting. A second request for the same term therefore
 * gets no vote.
 *
 * <p>The coordinator of an election names at most one leader per term. The named node accepts the leadership only if it
 * has voted in this election and has not restarted since.
 *
 * <p>Any member that knows no leader may coordinate an election. The member first waits. The later its position in the
 * JGroups view, the longer the wait.
 *
 * <p>A coordinator normally begins with a pre-vote, a trial vote that changes no terms. An election that cannot succeed
 * stops there, and so cannot disturb a working leader. An explicitly requested election, as in a leadership hand-over,
 * skips the pre-vote.
 */
final class Voting {

    /**
     * Caps the wait before a node starts an election. The wait grows with the node's position in the JGroups view, but
     * only up to this position. The cap is needed because a view may contain many nodes that are not members.
     */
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
        // When retrying a pre-vote, keep the answers to the previous attempt for up to one election timeout. On a slow
        // network, the answers may arrive only after the retry has started.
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
                    // Two nodes are trying to coordinate an election. If both started the same term, they would split
                    // the votes, so the node with the higher address gives way. Both nodes compare the addresses alike,
                    // even if their JGroups views differ.
                    problem = preVotes.problem();
                    preVotes = null;
                }
            }
        } else if (message.term() > node.term()) {
            vote(message.term(), message.from());
            node.send(message.from(), ownVote(0));
        }
    }

    /**
     * Returns whether this node should still let another node coordinate the election. This node gives way for at most
     * one election timeout, because the other node may be unable to receive any votes.
     */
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

    /**
     * Makes this node refuse the leadership if it wins the running election. In this protocol, one node collects all
     * votes and picks the leader from the voters that declared themselves able to lead. This node cannot take back the
     * vote that it has sent, so it may still be picked.
     */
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
        // Wait longer for the election's result if the election timeout is long. A long election timeout indicates slow
        // disks or a slow network, where votes also take longer.
        electionEndsAt =
                node.now() + Math.max(TimeUnit.MILLISECONDS.toNanos(election.voteTimeout()), node.timing.voteNanos());
        nextAttemptAt = electionEndsAt + delay(0);
        if (node.now() >= givesWayUntil) {
            // Add a random delay before the next election attempt, as standard Raft does to avoid split votes. Until
            // the time givesWayUntil, this node avoided split votes in another way: it let a competing node run the
            // election. That time has now passed.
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
        // An election among nodes with empty logs founds a new cluster, which must not happen if a cluster already
        // exists. A node whose vote is still missing may belong to such a cluster, whose leader will soon contact this
        // node. So allow founding only once all connected nodes (the JGroups view) have voted, or the view has been
        // unchanged for an election timeout.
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
        // In this protocol, even a learner (a non-voting member) may become the leader, because after an interrupted
        // membership change it may be the only node that can win. A learner is only a last resort: the node that counts
        // the votes picks a voting member whenever one can win. An elected learner commits the first entry of its term,
        // and then hands the leadership over.
        boolean eligible = (log.members().isFounded() || isMember()) && couldServe();
        return new Vote(preVote, log.lastTerm(), log.last(), log.members(), eligible);
    }

    /**
     * Returns whether this node could work as the leader. Its JGroups view must be large enough for a majority, because
     * a leader replicates only to the nodes in its view. The node must also neither need nor be installing a snapshot,
     * because it cannot apply entries during that time.
     */
    private boolean couldServe() {
        return node.mayHoldMajority(node.view()) && !node.delivery.hasGap() && !node.snapshots.isInstalling();
    }

    private boolean mayCoordinate() {
        return !node.view().isEmpty() && isMember();
    }

    /**
     * Returns whether this node counts as a member for elections. A node that has been removed still counts until it
     * knows that the removal is committed. Until then, it may be the only node that can win an election (Raft
     * dissertation, section 4.2.2).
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

    /**
     * Returns the number of possible members that come before this node in the JGroups view. Learners and clients are
     * not counted.
     */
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
