package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Accepted;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Append;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Elected;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Poll;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.ReadRequest;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.ReadResponse;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Received;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Rejected;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.SnapshotOffer;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.TakeOver;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Vote;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jgroups.Address;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.raft.util.Utils;
import org.jgroups.util.ExtendedUUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node's Raft state: the term, the leader and the commit index, and the parts that act on them. The protocol runs
 * in steps. A step handles all waiting messages and calls, and {@link #finishStep} then sends, syncs and delivers once
 * for all of them. Only one thread at a time uses this class and its parts.
 */
final class Consensus {

    private static final Logger LOG = LoggerFactory.getLogger(Consensus.class);

    final SafeRaft raft;
    final Identity self;
    final Timing timing;
    final RaftLog log;
    final ReplicatedState state;
    final Delivery delivery;
    final Snapshots snapshots;
    final Following following;
    final ForwardedReads forwardedReads;
    final Voting voting;
    final HandOver handOver;

    private final Map<Address, Identity> identities = new HashMap<>();
    private final Set<Address> reportedStrangers = new HashSet<>();
    private Map<String, Address> addresses = Map.of();
    private List<Address> channelView = List.of();
    private List<Address> view = List.of();
    private @Nullable Leadership leadership;
    private @Nullable Address leader;
    private @Nullable String leaderName;
    private long term;
    private long commitIndex;
    private long now;

    Consensus(
            SafeRaft raft, SafeElection election, Identity self, Timing timing, Random random, ReplicatedState state) {
        this.raft = raft;
        this.self = self;
        this.timing = timing;
        this.state = state;
        SnapshotPoint start = state.startingPoint();
        log = new RaftLog(raft.log(), start, Members.founders(raft.members()));
        term = Math.max(raft.currentTerm(), log.lastTerm());
        commitIndex = Math.min(log.last(), Math.max(raft.log().commitIndex(), Math.max(start.index(), log.base())));
        delivery = new Delivery(log, state, start.index());
        if (delivery.hasGap() && log.members().names().equals(List.of(self.name()))) {
            throw new IllegalStateException(
                    "Node " + self.name() + " cannot read its state, and no other member has a copy: "
                            + state.recoveryProblems()
                            + ". Restore the unreadable files from a copy, or import a backup into an empty node."
                            + (log.members().isFounded()
                                    ? ""
                                    : " If members were added later, they do have a copy: start this node with an"
                                            + " empty directory, and with join(...) instead of seeds(...)."));
        }
        snapshots = new Snapshots(this);
        following = new Following(this);
        forwardedReads = new ForwardedReads(this, random);
        voting = new Voting(this, election, random);
        handOver = new HandOver(this);
    }

    /** Returns the protocol's time in nanoseconds since its start. The time does not change during a step. */
    long now() {
        return now;
    }

    long term() {
        return term;
    }

    long commitIndex() {
        return commitIndex;
    }

    Address address() {
        return raft.getAddress();
    }

    /** Returns the channel's view, followed by the nodes that {@link #admit} has added since its last change. */
    List<Address> view() {
        return view;
    }

    @Nullable
    Address leader() {
        return leader;
    }

    @Nullable
    String leaderName() {
        return leaderName;
    }

    @Nullable
    Leadership leadership() {
        return leadership;
    }

    RaftStatus status() {
        return new RaftStatus(
                term, leaderName, leadership != null, log.members().hasSeat(self), log.members());
    }

    /** Returns the known addresses by raft ID. */
    Map<String, Address> addresses() {
        return addresses;
    }

    /** If several nodes in the view have the same raft ID, prefers a node with a seat, and then the newest node. */
    private void updateAddresses() {
        Map<String, Address> seated = new HashMap<>();
        Map<String, Address> all = new HashMap<>();
        for (Address address : view) {
            Identity node = address.equals(address()) ? self : identities.get(address);
            if (node != null) {
                (log.members().hasSeat(node) ? seated : all).put(node.name(), address);
            }
        }
        all.putAll(seated);
        addresses = Map.copyOf(all);
    }

    void send(Address to, RaftMessage body) {
        raft.send(Wire.encode(to, new Received(address(), self, log.members().clusterId(), term, body)));
    }

    void beginStep(long elapsedNanos) {
        now += Math.max(0, Math.min(elapsedNanos, timing.maxStepNanos()));
    }

    /** Runs the timers, and completes the work that the messages and calls of this step have started. */
    void finishStep() {
        following.checkLeader();
        voting.tick();
        handOver.tick();
        if (leadership != null) {
            leadership.tick();
        }
        // The leader sends before its own fsync, so that all disks work at the same time. This is safe because the
        // leader counts only its durable entries, and never leads the same term again after a restart.
        replicate();
        forwardedReads.flush();
        if (log.durable() < log.last()) {
            publishAndDeliver();
            log.sync();
            replicate();
        }
        following.acknowledge();
        log.rememberCommit(commitIndex);
        snapshots.tick();
        publishAndDeliver();
    }

    /** Publishes first, so that the state learns of a new term before it receives entries of that term. */
    private void publishAndDeliver() {
        publish();
        delivery.deliver(commitIndex);
    }

    private void publish() {
        if (raft.observe(this)) {
            state.statusChanged(raft.status());
        }
    }

    private void replicate() {
        if (leadership != null) {
            leadership.flush();
        }
    }

    void receive(Received message) {
        if (isFromAnotherCluster(message) || !admit(message.from())) {
            return;
        }
        if (!message.sender().equals(identities.put(message.from(), message.sender()))) {
            updateAddresses();
        }
        RaftMessage body = message.body();
        if (body instanceof Poll poll) {
            voting.onPoll(message, poll);
        } else if (body instanceof Vote vote && vote.preVote() > 0) {
            voting.onVote(message, vote);
        } else if (message.term() >= term) {
            advanceTerm(message.term());
            receiveInCurrentTerm(message);
        } else if (body instanceof Append || body instanceof SnapshotOffer) {
            // The response tells an outdated leader about the new term, and confirms nothing.
            send(message.from(), new Rejected(-1, 0, 0));
        }
    }

    private void receiveInCurrentTerm(Received message) {
        RaftMessage body = message.body();
        if (body instanceof Append append) {
            following.onAppend(message, append);
        } else if (body instanceof SnapshotOffer offer) {
            following.onSnapshotOffer(message, offer);
        } else if (body instanceof Vote vote) {
            voting.onVote(message, vote);
        } else if (body instanceof Elected elected) {
            voting.onElected(message.from(), elected);
        } else if (body instanceof ReadResponse response) {
            forwardedReads.onResponse(response);
        } else if (body instanceof TakeOver) {
            voting.startElection();
        } else if (body instanceof ReadRequest request) {
            if (leadership != null) {
                leadership.reads.add(message, request);
            } else {
                send(message.from(), new ReadResponse(request.id(), ReadResponse.REFUSED, 0));
            }
        } else if (leadership != null && (body instanceof Accepted || body instanceof Rejected)) {
            leadership.onResponse(message);
        }
    }

    /**
     * Returns whether to handle a node's message. If the channel's view can hold a majority, other nodes are ignored: a
     * leader that has missed its exclusion could otherwise keep a follower that cannot send it any requests. If the
     * view is too small, the sender is added to it, because views cannot merge while their coordinators are cut off
     * from each other.
     */
    private boolean admit(Address sender) {
        if (view.contains(sender) || view.isEmpty()) {
            return true;
        }
        if (mayHoldMajority(channelView)) {
            return false;
        }
        useView(Stream.concat(view.stream(), Stream.of(sender)).toList());
        return true;
    }

    /** Returns whether enough of the addresses have the raft IDs of members to form a majority. */
    boolean mayHoldMajority(List<Address> nodes) {
        return nodes.stream().filter(this::mayBeMember).count() >= log.members().majority();
    }

    /** Returns whether an address has a member's raft ID, or does not reveal its raft ID. */
    boolean mayBeMember(Address address) {
        String name = address instanceof ExtendedUUID ? Utils.extractRaftId(address) : null;
        return name == null || log.members().seats().containsKey(name);
    }

    private boolean isFromAnotherCluster(Received message) {
        long own = log.members().clusterId();
        if (own == 0 || message.clusterId() == 0 || own == message.clusterId()) {
            return false;
        }
        if (reportedStrangers.add(message.from())) {
            LOG.error(
                    "Node {} ignores node {}, whose data belongs to another cluster. To move a node to a different"
                            + " cluster, restart the node with an empty data directory.",
                    self.name(),
                    message.sender().name());
        }
        return true;
    }

    /** Postpones the timeouts for a node. A sign of life confirms neither entries nor reads. */
    void signOfLife(Address from) {
        if (leadership != null) {
            leadership.signOfLife(from);
        } else if (from.equals(leader)) {
            following.signOfLife();
        }
    }

    void viewChanged(List<Address> members) {
        if (!members.equals(channelView)) {
            channelView = members;
            useView(members);
        }
    }

    private void useView(List<Address> members) {
        view = members;
        identities.keySet().retainAll(members);
        reportedStrangers.retainAll(members);
        updateAddresses();
        if (leadership != null) {
            leadership.viewChanged();
        } else if (leader != null && !members.contains(leader)) {
            forgetLeader();
        }
        voting.viewChanged();
    }

    void propose(long expectedTerm, byte[] command, Object proposal) {
        if (leadership == null || expectedTerm != term) {
            state.notProposed(proposal);
        } else if (!handOver.holdBack(() -> propose(expectedTerm, command, proposal))) {
            long index = log.append(new LogEntry(term, command));
            delivery.await(index, proposal);
            state.appended(proposal, index);
        }
    }

    void read(CompletableFuture<ReadIndex> result) {
        if (leadership != null) {
            leadership.reads.add(result);
        } else {
            forwardedReads.add(result);
        }
    }

    void commitTo(long index) {
        commitIndex = Math.max(commitIndex, index);
    }

    /** Moves to a higher term, durably. From then on, no leader of an earlier term can change this node's log. */
    void advanceTerm(long newTerm) {
        if (newTerm > term) {
            forgetLeader();
            log.sync();
            raft.storeTerm(newTerm);
            term = newTerm;
            following.reset();
            voting.termChanged();
        }
    }

    /** Starts to lead the current term. */
    void lead(Members members) {
        leadership = new Leadership(this, members);
        setLeader(address(), self.name());
    }

    /** Records the sender of a request in the current term as the leader. */
    void follow(Received request) {
        if (leader == null) {
            setLeader(request.from(), request.sender().name());
        } else if (!leader.equals(request.from())) {
            throw new IllegalStateException("Term " + term + " has two leaders. Two nodes run on copies of one data"
                    + " directory, or a directory was replaced by an older copy. Restore the cluster from a backup.");
        }
    }

    /** Steps down, or stops following. The term stays the same, and this node can never lead that term again. */
    void forgetLeader() {
        if (leader == null) {
            return;
        }
        Leadership ended = leadership;
        leadership = null;
        leader = null;
        leaderName = null;
        raft.storeLeader(null);
        if (ended != null) {
            ended.end();
            delivery.abandonAfter(commitIndex);
            handOver.releaseProposals();
        }
        forwardedReads.failAll();
        voting.leaderLost();
    }

    private void setLeader(Address address, String name) {
        leader = address;
        leaderName = name;
        raft.storeLeader(address);
        voting.leaderFound();
        LOG.debug("Node {} knows {} as the leader of term {}.", self.name(), name, term);
    }

    /** Completes everything that still waits, without using the log or the network. */
    void end() {
        forgetLeader();
        delivery.abandonAfter(0);
        handOver.abort("The node has stopped.");
        publish();
    }
}
