package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Estimates the peak memory use of a new replica while the new replica catches up. There is one estimate for each shard
 * that has a replica on this node.
 *
 * <p>A new replica loads the shard's newest checkpoint and replays the log after the checkpoint. If the log has never
 * been compacted, the replica replays the whole log. The new replica therefore passes through earlier states of the
 * shard. If data has been deleted in the meantime, those states are larger than the current state.
 *
 * <p>The memory estimate for a new replica is the largest size that the shard had during the part of the log that the
 * replica must replay. For example, suppose that deletions shrink a shard from 100 MB to 10 MB. A new replica still
 * needs 100 MB, at least until a new checkpoint lets it skip the deleted data. A shard therefore writes a checkpoint
 * soon after shrinking (ADR 0008).
 *
 * <p>This class is thread-safe.
 */
final class ReplicaFootprints {

    /** The bytes of an entry in a checkpoint beyond its key and value. */
    private static final long CHECKPOINT_ENTRY_BYTES = 24;

    /**
     * The largest size, {@code footprint}, that a replica has had since it applied the log entry {@code sinceIndex}.
     */
    private record Peak(long sinceIndex, DataSize footprint) {}

    private final Map<ShardHost, Peak> peaks = new WeakHashMap<>();

    /** Returns the data that a replica holds at this moment. */
    static DataSize current(ShardHost host) {
        ShardStore store = host.stateMachine().store();
        return new DataSize(store.size(), Math.max(0, store.dataBytes()), Math.max(0, store.indexBytes()));
    }

    /**
     * Returns the size of the replica's data in the slots {@code first} to {@code last}. Must be called on the
     * replica's event loop.
     */
    static DataSize ofSlots(ShardHost host, int first, int last) {
        host.loop().assertInLoop();
        ShardStore store = host.stateMachine().store();
        DataSize whole = current(host);
        long entries = store.countKeys(first, last);
        double share = (double) entries / Math.max(1, whole.entries());
        return new DataSize(entries, store.dataBytes(first, last), (long) (share * whole.indexBytes()));
    }

    /**
     * Returns the largest size that a new replica of this shard would reach while catching up. Each call also measures
     * the current size of {@code host}, and includes that size in the estimate.
     */
    synchronized DataSize peak(ShardHost host) {
        ReplicaStatus status = host.group().status();
        DataSize footprint = current(host);
        long sinceIndex = 0;
        if (!status.checkpoints().isEmpty()) {
            Snapshot newest = status.checkpoints().get(0);
            long dataBytes = newest.bytes() - CHECKPOINT_ENTRY_BYTES * newest.keys();
            footprint = footprint.max(new DataSize(newest.keys(), dataBytes, 0));
            sinceIndex = status.firstIndex() > 1 ? newest.index() : 0;
        }
        Peak before = peaks.get(host);
        if (before != null && before.sinceIndex == sinceIndex) {
            footprint = footprint.max(before.footprint);
        }
        peaks.put(host, new Peak(sinceIndex, footprint));
        return footprint;
    }
}
