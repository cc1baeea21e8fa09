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
 * Finds, off the event loops, the entries that a split left in a shared bucket, so that the shards can migrate them.
 * There is no hurry, and right after a split the processors have more urgent things to do. All replicas apply a split
 * at the same moment, so how long a node rests depends on its name: then most often some of them are free to serve. Not
 * thread-safe.
 */
public final class SplitCleanup {

    private static final Logger LOG = LoggerFactory.getLogger(SplitCleanup.class);

    private static final long LEAST_REST_NANOS = 2_000_000_000L;
    private static final int RESTS = 4;

    private final Supplier<Collection<ShardStateMachine>> shards;
    private final Executor searching;
    private final LongSupplier nanos;
    private final long restNanos;
    /** By shard, when it was seen first that there is something to do. */
    private final Map<Integer, Long> seenNanos = new HashMap<>();

    /**
     * @param shards the states of the node's replicas as they are now
     * @param searching goes through pieces of the storage, some milliseconds for each
     * @param nanos a monotonic clock
     */
    public SplitCleanup(
            String self, Supplier<Collection<ShardStateMachine>> shards, Executor searching, LongSupplier nanos) {
        this.shards = shards;
        this.searching = searching;
        this.nanos = nanos;
        this.restNanos = LEAST_REST_NANOS + Math.floorMod(self.hashCode(), RESTS) * (LEAST_REST_NANOS / 2);
    }

    /** Begins what is due; a few times a second. */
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
