package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks nodes to delete their replicas of shards that were merged away. Whoever leads the catalog tells its members; one
 * that was away then, and that is a member no more, only says that it knows no leader, and has nobody else to learn it
 * from. Thread-safe; nothing blocks.
 */
public final class GoneShards {

    private static final Logger LOG = LoggerFactory.getLogger(GoneShards.class);
    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    private final String self;
    private final IntPredicate goneForGood;
    private final ReplicaChanges.Calls calls;

    /** @param goneForGood whether a shard owns nothing and never will, as this node was told; for any thread */
    public GoneShards(String self, IntPredicate goneForGood, ReplicaChanges.Calls calls) {
        this.self = self;
        this.goneForGood = goneForGood;
        this.calls = calls;
    }

    /** The node has a replica of a shard and knows nobody who leads it; said again and again while that is so. */
    public void leaderless(String node, int shard) {
        if (!goneForGood.test(shard)) {
            return;
        }
        LOG.debug("node {}: node {} has a replica of shard {}, which is gone for good", self, node, shard);
        byte[] request = ByteWriter.encode(out -> out.putInt(shard));
        calls.call(node, OwnershipProtocol.METHOD_REMOVE, request, TIMEOUT_NANOS, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                // It does it now, or says again that it has it.
            }

            @Override
            public void failure(RpcFailure cause) {
                // It says again that it has it.
            }
        });
    }
}
