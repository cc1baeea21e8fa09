package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessageCodec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the Raft groups that have a replica on this node to the other nodes. Passes incoming messages and changes in
 * peer connectivity to each group on its event loop, and stops all groups when the node closes. Thread-safe.
 */
public final class LocalGroups {

    private static final Logger LOG = LoggerFactory.getLogger(LocalGroups.class);
    private static final long HAND_OVER_NANOS = 2_000_000_000L;

    private final String self;
    private final Environment environment;
    private final Map<Integer, ShardHost> hosts;
    private final Peers peers;
    private volatile boolean ended;

    /** Creates an instance. {@code hosts} is a live view of the open replicas, by group. */
    public LocalGroups(Environment environment, String self, Map<Integer, ShardHost> hosts, Peers peers) {
        this.peers = peers;
        this.environment = environment;
        this.self = self;
        this.hosts = hosts;
    }

    /** Delivers a message from the node {@code from} to its group. {@code payload} is read only during this call. */
    public void receive(String from, int groupId, ByteBuffer payload) {
        ShardHost host = hosts.get(groupId);
        if (host == null) {
            return; // The replica is not open yet. Raft retransmits the messages that matter.
        }
        String sender;
        RaftMessage message;
        try {
            sender = host.frames().sender(from, payload);
            if (sender == null) {
                return; // The message is for an earlier or a future replica on this node.
            }
            message = RaftMessageCodec.decode(payload);
        } catch (MalformedMessageException e) {
            LOG.warn(
                    "node {}: dropped a malformed message from node {} for {}: {}",
                    self,
                    from,
                    GroupName.of(groupId),
                    e.getMessage());
            return;
        }
        if (ended) {
            return; // The node is closing, so treat the message as lost.
        }
        host.loop().executeUnlessEnded(() -> {
            if (!peers.isDismissedMember(sender)) {
                host.group().receive(sender, message);
            }
        });
    }

    /**
     * Returns whether this node has at least one shard and all of the node's shards are quiescent. A quiescent shard is
     * idle and has stopped sending heartbeats. The catalog (the Raft group for cluster metadata) is never quiescent, so
     * this method ignores the catalog.
     */
    public boolean areQuiescent() {
        boolean any = false;
        for (ShardHost host : hosts.values()) {
            if (host.groupId() != Catalog.GROUP) {
                if (!host.group().isQuiescent()) {
                    return false;
                }
                any = true;
            }
        }
        return any;
    }

    /** Notifies all groups that {@code peer} has become reachable or unreachable. */
    public void peerReachable(String peer, boolean reachable) {
        for (ShardHost host : hosts.values()) {
            host.loop().executeUnlessEnded(() -> host.group().members().peerReachable(peer, reachable));
        }
    }

    /** Notifies all groups that {@code peer} is shutting down. */
    public void peerLeaves(String peer) {
        for (ShardHost host : hosts.values()) {
            host.loop().executeUnlessEnded(() -> host.group().leadership().leaves(peer));
        }
    }

    /**
     * Transfers this node's leaderships to other nodes, so that an orderly shutdown does not make callers wait for an
     * election. Blocks until other nodes have taken over, for at most 2 s.
     *
     * @param staying returns the other nodes that are reachable and not shutting down
     */
    public void handLeadershipsOver(Supplier<List<String>> staying) {
        long deadlineNanos = environment.nanoTime() + HAND_OVER_NANOS;
        boolean handing = false;
        while (environment.nanoTime() - deadlineNanos < 0) {
            boolean waiting = false;
            List<String> others = staying.get(); // Query again, because more nodes may have started to shut down.
            for (ShardHost host : hosts.values()) {
                if (host.isLeader() && host.canBeServedBy(others)) {
                    waiting = true;
                    host.loop()
                            .executeUnlessEnded(() -> host.group().leadership().handOver(others::contains));
                }
            }
            // Sleep once more after this node has given up its last leadership. The new leader's election may
            // still need this node's vote.
            if ((waiting || handing) && !environment.pause(20)) {
                return;
            }
            if (!waiting) {
                return;
            }
            handing = true;
        }
    }

    /** Closes each group asynchronously on its event loop. Does not free the replicas' memory. */
    public void end() {
        ended = true;
        for (ShardHost host : hosts.values()) {
            host.loop().executeUnlessEnded(host.group()::close);
        }
    }
}
