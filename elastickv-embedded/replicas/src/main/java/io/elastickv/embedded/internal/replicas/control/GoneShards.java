package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests that nodes delete their leftover replicas of shards that were merged into other shards. Thread-safe and
 * non-blocking.
 *
 * <p>After a merge, the replicas of the obsolete shard must be deleted. Normally, the leader of the catalog (the Raft
 * group for cluster metadata) sends a delete request to each member of the obsolete shard. A node misses the request if
 * the node is down and has already been removed from the shard's Raft group.
 *
 * <p>A node with a leftover replica of a merged shard reports in its status messages that the replica has no leader.
 * This class responds to such a report by asking the node to delete the replica.
 */
public final class GoneShards {

    private static final Logger LOG = LoggerFactory.getLogger(GoneShards.class);
    private static final RpcMethod<Boolean> REMOVE = RpcMethod.confirmed(RpcMethods.REMOVE_REPLICA, 1_000_000_000L);

    private final String self;
    private final IntPredicate goneForGood;
    private final RpcSender<String> calls;

    /**
     * Creates an instance.
     *
     * @param goneForGood tests whether, as far as this node knows, a shard owns no slots and never will again; must be
     *     thread-safe
     */
    public GoneShards(String self, IntPredicate goneForGood, RpcSender<String> calls) {
        this.self = self;
        this.goneForGood = goneForGood;
        this.calls = calls;
    }

    /**
     * Handles a report that {@code node} has a replica of the shard but knows no leader. The node repeats the report
     * for as long as this is the case.
     */
    public void leaderless(String node, int shard) {
        if (!goneForGood.test(shard)) {
            return;
        }
        LOG.debug("node {}: node {} still has a replica of shard {}, which was merged away", self, node, shard);
        byte[] request = ByteWriter.encode(out -> out.putInt(shard));
        // The node either deletes the replica or reports it again.
        REMOVE.send(calls, node, request);
    }
}
