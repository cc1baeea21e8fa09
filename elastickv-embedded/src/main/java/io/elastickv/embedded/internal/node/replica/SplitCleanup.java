package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * After a split, the two resulting shards may share a hash map that holds entries of both. This class starts the search
 * for the entries that must be copied out of that map to separate the shards. Not thread-safe.
 *
 * <p>The search runs outside the event loops. It starts after a delay, because it is not urgent and the processors are
 * busy right after a split.
 *
 * <p>All replicas apply a split at about the same time. To keep their nodes from all searching at once, each node
 * derives its delay from its own name. Some of the nodes are then usually free to serve requests.
 */
public final class SplitCleanup {

    private static final Logger LOG = LoggerFactory.getLogger(SplitCleanup.class);

    private static final long LEAST_REST_NANOS = 2_000_000_000L;
    private static final int RESTS = 4;

    private final Supplier<Collection<ShardStateMachine>> shards;
    private final Executor searching;
    private final LongSupplier nanos;
    private final long restNanos;
    /** The time at which cleanup work was first noticed, by shard. */
    private final Map<Integer, Long> seenNanos = new HashMap<>();

    /**
     * Creates an instance.
     *
     * @param shards returns the state machines of the node's current replicas
     * @param searching runs the searches, each of which scans a part of the storage for a few milliseconds
     * @param nanos a monotonic clock
     */
    public SplitCleanup(
            String self, Supplier<Collection<ShardStateMachine>> shards, Executor searching, LongSupplier nanos) {
        this.shards = shards;
        this.searching = searching;
        this.nanos = nanos;
        this.restNanos = LEAST_REST_NANOS + Math.floorMod(self.hashCode(), RESTS) * (LEAST_REST_NANOS / 2);
    }

    /** Starts the searches that are due. Must be called a few times a second. */
    public void poll() {
        long now = nanos.getAsLong();
        Set<Integer> waiting = new HashSet<>();
        for (ShardStateMachine shard : shards.get()) {
            if (shard.hasEntriesToFind()) {
                if (now - seenNanos.computeIfAbsent(shard.shardId(), unseen -> now) >= restNanos) {
                    search(shard);
                } else {
                    waiting.add(shard.shardId());
                }
            }
        }
        seenNanos.keySet().retainAll(waiting);
    }

    private void search(ShardStateMachine shard) {
        try {
            searching.execute(shard::findEntriesToMove);
        } catch (RejectedExecutionException e) {
            LOG.debug("the node is closing, the entries of shard {} stay where they are", shard.shardId(), e);
        }
    }
}
