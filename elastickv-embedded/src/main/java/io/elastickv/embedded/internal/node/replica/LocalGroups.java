package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.backup.ExportableShard;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.core.RaftMessage;
import io.elastickv.embedded.internal.raft.core.RaftMessageCodec;
import io.elastickv.embedded.internal.raft.core.Role;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft groups with a replica on this node, as they meet the other nodes: brings each on its loop the messages for
 * it and the news of peers, and takes all of them out of their groups when the node ends. Thread-safe.
 */
public final class LocalGroups {

    private static final Logger LOG = LoggerFactory.getLogger(LocalGroups.class);
    private static final long HAND_OVER_NANOS = 2_000_000_000L;

    private final String self;
    private final Map<Integer, ShardHost> hosts;
    private volatile boolean ended;

    /** @param hosts the open replicas by group; others change it */
    public LocalGroups(String self, Map<Integer, ShardHost> hosts) {
        this.self = self;
        this.hosts = hosts;
    }

    /** Takes a message of the node {@code from}; {@code payload} is only read during the call. */
    public void receive(String from, int groupId, ByteBuffer payload) {
        ShardHost host = hosts.get(groupId);
        if (host == null) {
            return; // not open yet: Raft repeats what matters
        }
        String sender;
        RaftMessage message;
        try {
            sender = host.frames().sender(from, payload);
            if (sender == null) {
                return; // for a replica that was here before, or is not here yet
            }
            message = RaftMessageCodec.decode(payload);
        } catch (MalformedMessageException e) {
            LOG.warn(
                    "node {}: a message of node {} for {} cannot be read: {}",
                    self,
                    from,
                    GroupName.of(groupId),
                    e.getMessage());
            return;
        }
        if (ended) {
            return; // what still arrives meanwhile is as good as lost
        }
        host.loop().executeUnlessEnded(() -> host.group().receive(sender, message));
    }

    /** The replica of {@code shard} as exports see it; null if there is none. */
    public @Nullable ExportableShard exportable(int shard) {
        ShardHost host = hosts.get(shard);
        return host == null ? null : host.exportable();
    }

    /** Whether there are shards here, and all are quiescent. The catalog never is. */
    public boolean areQuiescent() {
        boolean any = false;
        for (ShardHost host : hosts.values()) {
            if (host.group().isQuiescent()) {
                any = true;
            } else if (host.group().groupId() != Catalog.GROUP) {
                return false;
            }
        }
        return any;
    }

    /** Tells all groups whether {@code peer} can be reached. */
    public void peerReachable(String peer, boolean reachable) {
        for (ShardHost host : hosts.values()) {
            host.loop().executeUnlessEnded(() -> host.group().peerReachable(peer, reachable));
        }
    }

    /** Tells all groups that {@code peer} is being closed. */
    public void peerLeaves(String peer) {
        for (ShardHost host : hosts.values()) {
            host.loop().executeUnlessEnded(() -> host.group().leadership().leaves(peer));
        }
    }

    /**
     * So that nobody has to wait for an election because this node leaves in good order. Blocks until others lead, for
     * 2 s at most.
     *
     * @param staying the other nodes that are reachable now and not leaving as well
     */
    public void handLeadershipsOver(Supplier<List<String>> staying) {
        long deadlineNanos = System.nanoTime() + HAND_OVER_NANOS;
        boolean handing = false;
        while (System.nanoTime() - deadlineNanos < 0) {
            boolean waiting = false;
            List<String> others = staying.get(); // anew: more may have begun to leave
            for (ShardHost host : hosts.values()) {
                if (host.group().status().role() == Role.LEADER && host.canBeServedBy(others)) {
                    waiting = true;
                    host.loop()
                            .executeUnlessEnded(() -> host.group().leadership().handOver(others::contains));
                }
            }
            try {
                if (waiting || handing) {
                    TimeUnit.MILLISECONDS.sleep(20); // once more at the end: the new leader may need this node's vote
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
            if (!waiting) {
                return;
            }
            handing = true;
        }
    }

    /** Has all groups end, each on its loop; does not wait for that. What the replicas hold is not freed. */
    public void end() {
        ended = true;
        for (ShardHost host : hosts.values()) {
            host.loop().executeUnlessEnded(host.group()::close);
        }
    }
}
