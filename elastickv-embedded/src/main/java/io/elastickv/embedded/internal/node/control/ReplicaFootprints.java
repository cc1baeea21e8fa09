package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.placement.plan.Footprint;
import io.elastickv.embedded.internal.placement.plan.MemoryRoom;
import io.elastickv.embedded.internal.raft.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.ReplicaStatus;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.IntConsumer;

/**
 * Estimates, for each replica on this node, the most data that a new replica of the same shard would hold at any moment
 * while it catches up.
 *
 * <p>A new replica loads the newest checkpoint and replays the log after it. If the log has never been compacted, the
 * replica replays the whole log. The new replica therefore passes through earlier states of the shard, which are larger
 * than the current state if data has since been deleted.
 *
 * <p>This class remembers the largest size that a shard reaches during such a replay. If the shard is now far smaller,
 * a node may have room for the current data but not for the replay. This class then requests a checkpoint, so that a
 * new replica starts from the current, smaller state. Thread-safe.
 */
final class ReplicaFootprints {

    /** The bytes of an entry in a checkpoint beyond its key and value. */
    private static final long CHECKPOINT_ENTRY_BYTES = 24;

    // A checkpoint after deletions is worth its cost only if the deleted data exceeds both SHRINKAGE_OF_REPLICA times
    // the replica's current size and SHRINKAGE_OF_NODE times the node's memory.
    private static final double SHRINKAGE_OF_REPLICA = 0.25;
    private static final double SHRINKAGE_OF_NODE = 0.02;

    /** The largest memory use of a replica since the log entry with the given index. */
    private record Peak(long sinceIndex, Footprint footprint) {}

    private final IntConsumer requestCheckpoint;
    private final Map<ShardHost, Peak> peaks = new WeakHashMap<>();

    ReplicaFootprints(IntConsumer requestCheckpoint) {
        this.requestCheckpoint = requestCheckpoint;
    }

    /** Returns the data that a replica holds at this moment. */
    static Footprint current(ShardHost host) {
        ShardStore store = host.stateMachine().store();
        return new Footprint(store.size(), Math.max(0, store.dataBytes()), Math.max(0, store.indexBytes()));
    }

    /**
     * Measures a replica's current size, and returns the most data that a new copy of the replica would hold while
     * catching up.
     */
    synchronized Footprint peak(ShardHost host) {
        ReplicaStatus status = host.group().status();
        Footprint footprint = current(host);
        long sinceIndex = 0;
        if (!status.checkpoints().isEmpty()) {
            Snapshot newest = status.checkpoints().get(0);
            long dataBytes = newest.bytes() - CHECKPOINT_ENTRY_BYTES * newest.keys();
            footprint = footprint.max(new Footprint(newest.keys(), dataBytes, 0));
            sinceIndex = status.firstIndex() > 1 ? newest.index() : 0;
        }
        Peak before = peaks.get(host);
        if (before != null && before.sinceIndex == sinceIndex) {
            footprint = footprint.max(before.footprint);
        }
        peaks.put(host, new Peak(sinceIndex, footprint));
        return footprint;
    }

    /** Asks for a checkpoint if the replica is much smaller than its peak. */
    void checkpointIfShrunk(ShardHost host, MemoryRoom room) {
        ReplicaStatus status = host.group().status();
        double current = room.shareOf(current(host));
        double shrinkage = room.shareOf(peak(host)) - current;
        boolean changed =
                status.checkpoints().isEmpty() || status.checkpoints().get(0).index() < status.appliedIndex();
        if (changed && shrinkage > Math.max(SHRINKAGE_OF_REPLICA * current, SHRINKAGE_OF_NODE)) {
            requestCheckpoint.accept(host.group().groupId());
        }
    }
}
