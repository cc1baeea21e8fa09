package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SplitHost;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the initial state of each shard that a split creates (the child). The shard that was split (the parent)
 * produces the initial state. This class tracks a child until the child's local replica can recover without the
 * parent's log. ADR 0013 describes the steps of a split. Thread-safe.
 */
public final class SplitOffs implements SplitHost, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SplitOffs.class);

    /**
     * The state that a split has handed over.
     *
     * @param parent the state machine of the shard whose log contains the split
     * @param origin the split origin of the child
     * @param child the child's state as of the split; the code that takes this state must close it
     * @param live whether the split was applied by a running replica, and not replayed during recovery
     * @param proposedHere whether this process appended the split to the parent's log as the parent's leader
     */
    public record Handed(
            ShardStateMachine parent, SplitOrigin origin, ShardStateMachine child, boolean live, boolean proposedHere) {

        /** Returns the id of the shard that was split off. */
        public int shard() {
            return origin.shard();
        }

        /**
         * Allows the parent shard of a split to compact its log again. Called when the new (child) shard no longer
         * needs that log: the child has a checkpoint, or will have no replica on this node.
         */
        void settle() {
            parent.childIsSafe(shard());
        }

        /** Frees the child's state, because no local replica will use it. */
        void drop() {
            child.close();
        }
    }

    /** Determines which process proposed a log entry. */
    public interface Proposer {
        /**
         * Returns whether this process appended the entry at {@code index} to the log of {@code parent}. Must be called
         * on the parent's event loop.
         */
        boolean isHere(int parent, long index);
    }

    /** Schedules the creation of the child replica after a live split. */
    public interface Later {
        /**
         * Runs {@code task} on a thread that is not an event loop. The task starts only after the shard {@code parent}
         * has submitted all its applied entries to this node's log. Must be called on the event loop of {@code parent}.
         *
         * @throws RejectedExecutionException if the node is closing
         */
        void run(int parent, Runnable task);
    }

    private final Map<Integer, Handed> waiting = new ConcurrentHashMap<>();
    /** The shards that were created by a split and have a local replica, but have no durable checkpoint yet. */
    private final Map<Integer, Handed> unsafe = new ConcurrentHashMap<>();

    private volatile @Nullable Later live;
    private volatile IntConsumer taker = shard -> {};
    private volatile Proposer proposer = (parent, index) -> false;
    private final Consumer<List<Claim>> listener;
    private volatile boolean closed;

    /**
     * Creates an instance without pending splits.
     *
     * @param listener receives the new owners when a local replica gains or gives up slots, so that the router need not
     *     wait until the previous owner rejects a request. Called on the shard's event loop while the change is being
     *     applied, except during recovery. Must not block or throw.
     */
    public SplitOffs(Consumer<List<Claim>> listener) {
        this.listener = listener;
    }

    /**
     * Ends the startup phase, in which splits are replayed from the logs, and begins normal operation. From now on,
     * each split is reported to the callback {@code by}, which receives the new shard's ID. The scheduler {@code later}
     * runs that callback.
     */
    public void live(Later later, IntConsumer by, Proposer knownBy) {
        taker = by;
        proposer = knownBy;
        live = later;
    }

    @Override
    public void split(ShardStateMachine parent, OwnershipCommand.SplitShard split, ShardStateMachine child) {
        SplitOrigin origin =
                SplitOrigin.of(parent.shardId(), split, child.ownership().slots());
        Later later = live;
        boolean here = later != null && proposer.isHere(parent.shardId(), child.appliedIndex());
        waiting.put(origin.shard(), new Handed(parent, origin, child, later != null, here));
        if (later == null) {
            // This split is being replayed at startup, so notify no one. The startup code finds the new shard's state
            // in the map "waiting".
            return;
        }
        ShardStateMachine.Ownership left = parent.ownership();
        listener.accept(List.of(
                new Claim(origin.shard(), origin.epoch(), origin.slots(), origin.nodes()),
                new Claim(parent.shardId(), left.epoch(), left.slots().ranges(), origin.nodes())));
        try {
            later.run(parent.shardId(), () -> taker.accept(origin.shard()));
        } catch (RejectedExecutionException e) {
            LOG.debug("the node is closing; the next start finds the split in the log", e);
        }
    }

    @Override
    public void ownerChanged(ShardStateMachine shard) {
        ShardStateMachine.Ownership now = shard.ownership();
        if (live != null && !now.slots().isEmpty()) {
            // Only the shard's slots have changed, not its replicas. The listener therefore does not need the list of
            // replicas, which is unknown here, so pass an empty list.
            listener.accept(
                    List.of(new Claim(shard.shardId(), now.epoch(), now.slots().ranges(), List.of())));
        }
    }

    /**
     * Returns the newly split-off shards whose initial state is stored here and has not yet been taken by a replica.
     */
    public Iterable<Handed> waiting() {
        return waiting.values();
    }

    /**
     * Returns whether a split has stored the initial state of {@code shard} here, and no replica has taken the state
     * yet.
     */
    boolean isWaiting(int shard) {
        return waiting.containsKey(shard);
    }

    /**
     * Removes and returns the initial state that a split produced for the new shard {@code shard}, or returns null if
     * there is none.
     */
    @Nullable
    Handed take(int shard) {
        return waiting.remove(shard);
    }

    /**
     * Records that a shard created by a split now has a local replica. Until that replica has a checkpoint, it depends
     * on the log of the shard that was split.
     */
    void hasReplica(Handed handed) {
        unsafe.put(handed.shard(), handed);
    }

    /**
     * Returns the shards that were created by a split and have a local replica, but are not known to have a checkpoint.
     */
    public Iterable<Handed> unsafe() {
        return unsafe.values();
    }

    /**
     * Records that the split-off shard {@code shard} no longer needs the log of its parent shard. Call this method when
     * {@code shard} has its own checkpoint, or has been removed from this node.
     */
    void safe(int shard) {
        Handed handed = unsafe.remove(shard);
        if (handed != null) {
            handed.settle();
        }
    }

    /**
     * Frees the initial states of new shards that no replica has taken yet. The next startup recreates those states by
     * replaying the splits. Must be called after the event loops have stopped. Idempotent.
     */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        for (int shard : waiting.keySet()) {
            Handed handed = take(shard);
            if (handed != null) {
                try {
                    handed.drop();
                } catch (RuntimeException e) {
                    LOG.warn(
                            "shard {}: could not close the storage that holds the data that this new shard"
                                    + " received in a split",
                            shard,
                            e);
                }
            }
        }
    }
}
