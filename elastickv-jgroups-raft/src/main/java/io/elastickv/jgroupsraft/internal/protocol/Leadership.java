package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.FollowerProgress;
import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftLog;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Accepted;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Rejected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.TakeOver;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jgroups.Address;
import org.jgroups.protocols.raft.InternalCommand;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's work in one term. The leader replicates entries to all nodes in the JGroups view, commits entries, and
 * notices if it loses contact with the majority.
 */
final class Leadership {

    private static final Logger LOG = LoggerFactory.getLogger(Leadership.class);

    final LeaderReads reads;
    final MemberChanges changes;

    private final Consensus node;
    private final RaftLog log;
    private final Map<Address, Peer> peers = new LinkedHashMap<>();
    private final Map<String, Long> lastHeardAt = new HashMap<>();
    private final long firstIndex;
    private final long startedAt;

    /**
     * Starts the leader's term by appending a first entry. When that entry is committed, all entries of earlier terms
     * are committed with it.
     */
    Leadership(Consensus node, Members members) {
        this.node = node;
        this.log = node.log;
        this.startedAt = node.now();
        addPeers(false);
        firstIndex = log.append(RaftLog.membersEntry(node.term(), InternalCommand.Type.noop, null, members));
        reads = new LeaderReads(node, this);
        changes = new MemberChanges(node, this);
    }

    Collection<Peer> peers() {
        return peers.values();
    }

    long ageNanos() {
        return node.now() - startedAt;
    }

    /** Returns whether the commit index covers everything that earlier leaders have committed. */
    boolean isEstablished() {
        return node.commitIndex() >= firstIndex;
    }

    void viewChanged() {
        for (Peer peer : peers.values()) {
            Identity identity = peer.identity();
            if (identity != null && peer.isVoter()) {
                lastHeardAt.put(identity.name(), node.now() - peer.silentNanos());
            }
        }
        peers.keySet().retainAll(node.view());
        addPeers(true);
    }

    void signOfLife(Address from) {
        Peer peer = peers.get(from);
        if (peer != null) {
            peer.signOfLife();
        }
    }

    void onResponse(Received message) {
        Peer peer = peers.get(message.from());
        if (peer == null) {
            return;
        }
        if (message.body() instanceof Accepted accepted) {
            peer.onAccepted(message.sender(), accepted);
        } else if (message.body() instanceof Rejected rejected) {
            peer.onRejected(message.sender(), rejected);
        }
    }

    /**
     * Does the leader's periodic work. The leader steps down if it has been removed from the group or has lost contact
     * with the majority. If it stays the leader, it advances the pending member changes.
     */
    void tick() {
        commit();
        changes.finishCommitted();
        Members members = log.members();
        if (!members.hasSeat(node.self) && log.membersIndex() <= node.commitIndex()) {
            flush();
            Peer successor = bestVoter(null);
            if (successor != null) {
                node.send(successor.address, new TakeOver());
            }
            node.forgetLeader();
        } else if (peers.size() + 1 < members.majority()
                || (ageNanos() > node.timing.electionNanos() && !hasMajority(members, Peer::isActive))) {
            LOG.info(
                    "Node {} steps down in term {} because it cannot reach a majority of {}.",
                    node.self.name(),
                    node.term(),
                    members.names());
            node.forgetLeader();
        } else if (!node.handOver.isRunning()) {
            changes.startNext();
        }
    }

    /** Commits the entries that a majority has stored, sends pending messages, and answers confirmed reads. */
    void flush() {
        commit();
        long round = reads.roundToSend();
        for (Peer peer : peers.values()) {
            peer.send(round);
        }
        reads.answerConfirmed();
        changes.finishCommitted();
    }

    /** Returns whether this node, together with the peers that pass the test, forms a majority of the given members. */
    boolean hasMajority(Members members, Predicate<Peer> test) {
        return majorityValue(members, 1, peer -> test.test(peer) ? 1 : 0) > 0;
    }

    /**
     * Returns the responsive voter whose log is known to match the leader's log the furthest. If {@code name} is not
     * null, only nodes with that name are considered.
     */
    @Nullable
    Peer bestVoter(@Nullable String name) {
        Peer best = null;
        for (Peer peer : peers.values()) {
            Identity identity = peer.identity();
            boolean wanted = identity != null && (name == null || name.equals(identity.name()));
            if (wanted && peer.isVoter() && peer.isActive() && (best == null || peer.match() > best.match())) {
                best = peer;
            }
        }
        return best;
    }

    /** Returns the progress of the nodes that have responded, followed by the members that have not. */
    List<FollowerProgress> progress() {
        List<FollowerProgress> all = new ArrayList<>();
        for (Peer peer : peers.values()) {
            Identity identity = peer.identity();
            if (identity != null) {
                all.add(new FollowerProgress(
                        identity.name(),
                        peer.isVoter(),
                        peer.isSeated(),
                        peer.match(),
                        peer.isActive(),
                        peer.silentNanos(),
                        peer.needsSnapshot()));
            }
        }
        for (String name : log.members().seats().keySet()) {
            if (!name.equals(node.self.name())
                    && all.stream().noneMatch(known -> known.name().equals(name))) {
                long silentNanos = node.now() - lastHeardAt.getOrDefault(name, startedAt);
                all.add(new FollowerProgress(name, true, false, 0, false, silentNanos, false));
            }
        }
        return List.copyOf(all);
    }

    void end() {
        reads.failAll();
        changes.failAll();
    }

    /** Counts replicas only for entries of this term (Raft, section 5.4.2). */
    private void commit() {
        if (node.commitIndex() < log.last()) {
            long stored = majorityValue(log.members(), log.durable(), Peer::match);
            if (stored >= firstIndex) {
                node.commitTo(stored);
            }
        }
    }

    /** Returns the highest value that a majority of the members has reached. Each member counts only once. */
    private long majorityValue(Members members, long ownValue, ToLongFunction<Peer> peerValue) {
        long[] values = new long[members.seats().size()];
        int position = 0;
        for (Map.Entry<String, Long> seat : members.seats().entrySet()) {
            Identity holder = new Identity(seat.getKey(), seat.getValue());
            long value = holder.equals(node.self) ? ownValue : 0;
            for (Peer peer : peers.values()) {
                if (holder.equals(peer.identity())) {
                    value = Math.max(value, peerValue.applyAsLong(peer));
                }
            }
            values[position++] = value;
        }
        Arrays.sort(values);
        return values[values.length - members.majority()];
    }

    private void addPeers(boolean probing) {
        for (Address address : node.view()) {
            if (!address.equals(node.address())) {
                peers.computeIfAbsent(address, added -> new Peer(node, added, probing));
            }
        }
    }
}
