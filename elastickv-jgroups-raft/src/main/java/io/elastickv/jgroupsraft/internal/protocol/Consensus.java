package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.ReadIndex;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftLog;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Accepted;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Append;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Elected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Poll;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.ReadRequest;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.ReadResponse;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Rejected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.SnapshotOffer;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.TakeOver;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Vote;
import io.elastickv.jgroupsraft.internal.protocol.model.Timing;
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
 * One node's Raft state (the term, the leader and the commit index), together with the components that act on this
 * state. Only one thread at a time uses this class and those components.
 *
 * <p>The protocol runs in steps, so that work is batched. A step first handles all waiting messages and calls.
 * {@link #finishStep} then sends the resulting messages, syncs the log and delivers the committed entries, once for the
 * whole step.
 */
final class Consensus {

    private static final Logger LOG = LoggerFactory.getLogger(Consensus.class);

    final SafeRaft raft;
    final Identity self;
    final Timing timing;
    final RaftLog log;
    final ReplicatedState state;
    final EntryDelivery delivery;
    final Snapshots snapshots;
    final Following following;
    final ForwardedReads forwardedReads;
    final ForwardedChanges forwardedChanges = new ForwardedChanges();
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
        delivery = new EntryDelivery(log, state, start.index());
        if (delivery.hasGap() && log.members().names().equals(List.of(self.name()))) {
            throw new IllegalStateException(
                    "Node " + self.name() + " cannot read its state, and no other member has a copy: "
                            + state.recoveryProblems()
                            + ". Restore the unreadable files from a copy, or import a backup into an empty node."
                            + (log.members().isFounded()
                                    ? ""
                                    : " However, if other members were added after the cluster was created,"
                                            + " those members have a copy of the state. In that case, start this node"
                                            + " with an empty directory, and with join(...) instead of seeds(...)."));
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

    /**
     * Returns the nodes with which this node communicates. The list starts with the JGroups view. It ends with any
     * nodes outside that view that {@link #admit} has accepted since the view last changed.
     */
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

    /**
     * Updates the mapping from raft IDs to addresses. If several nodes in the JGroups view have the same raft ID, the
     * node that may vote under that ID wins. A node may vote if the member list names the node's data directory. If
     * that rule does not decide, the newest node wins.
     */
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
        raft.send(
                RaftWire.encode(to, new Received(address(), self, log.members().clusterId(), term, body)));
    }

    void beginStep(long elapsedNanos) {
        now += Math.max(0, Math.min(elapsedNanos, timing.maxStepNanos()));
    }

    /**
     * Ends a step, in which the protocol has handled a batch of messages and calls. This method runs the timers, sends
     * the resulting messages, syncs the log and delivers the committed entries.
     */
    void finishStep() {
        following.checkLeader();
        voting.tick();
        handOver.tick();
        if (leadership != null) {
            leadership.tick();
        }
        // The leader sends new entries before it syncs them to its own disk, so that all disks work at the same time.
        // This is safe for two reasons. The leader counts itself toward a majority only for entries that it has synced.
        // And if it crashes and loses unsynced entries, it never leads the same term again.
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

    /**
     * Publishes this node's Raft status, and then delivers the committed entries. With this order, the state machine
     * learns of a new term before it receives entries of that term.
     */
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
            // The sender is the leader of an old term. The rejection only tells the sender about the new term, and
            // acknowledges no entries or reads.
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
     * Returns whether this node should handle a message from the sender. Normally, the sender must be in the JGroups
     * view, which lists the connected nodes. If the view holds too few nodes for a Raft majority, this node cannot make
     * progress with those nodes alone, and accepts other senders too.
     *
     * <p>A node sends requests only to the nodes in its JGroups view, so it normally ignores messages from other nodes.
     * For example, a follower's view may have dropped the leader, while the leader still sends heartbeats. If the
     * follower accepted the heartbeats, it would keep following a leader to which it cannot send requests.
     *
     * <p>A node whose JGroups view (its list of connected nodes) is too small for a Raft majority adds unknown senders
     * to its own copy of that list. The node does not wait for JGroups to add them, because that might never happen.
     * JGroups reunites two separated groups of nodes only if one particular node of each group, the coordinator, can
     * reach the other's coordinator.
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

    /**
     * Returns whether the given nodes could form a majority of the Raft group, judging by the raft IDs in their
     * addresses.
     */
    boolean mayHoldMajority(List<Address> nodes) {
        return nodes.stream().filter(this::mayBeMember).count() >= log.members().majority();
    }

    /**
     * Returns whether the address could belong to a member. The result is true if the address contains the raft ID of a
     * member, and also if the address contains no raft ID at all.
     */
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

    /**
     * Records that a node is alive, which postpones the timeouts for that node. Unlike a response, this signal does not
     * acknowledge any entries and does not confirm any reads.
     */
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

    /**
     * Makes this node forget who the leader is. If this node was the leader, it steps down. The term stays the same,
     * and this node can never become the leader of that term afterwards.
     */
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
        forwardedChanges.failAll();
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
