package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.placement.plan.Footprint;
import io.elastickv.embedded.internal.raft.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.ReplicaStatus;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Estimates, for each replica on this node, the most data that a new replica of the same shard would hold at any moment
 * while it catches up.
 *
 * <p>A new replica loads the newest checkpoint and replays the log after it. If the log has never been compacted, the
 * replica replays the whole log. The new replica therefore passes through earlier states of the shard, which are larger
 * than the current state if data has since been deleted.
 *
 * <p>This class remembers the largest size that a shard reaches during such a replay. The estimate falls when the
 * shard's next checkpoint is written, which happens soon after the shard has shrunk (ADR 0040). Thread-safe.
 */
final class ReplicaFootprints {

    /** The bytes of an entry in a checkpoint beyond its key and value. */
    private static final long CHECKPOINT_ENTRY_BYTES = 24;

    /** The largest memory use of a replica since the log entry with the given index. */
    private record Peak(long sinceIndex, Footprint footprint) {}

    private final Map<ShardHost, Peak> peaks = new WeakHashMap<>();

    /** Returns the data that a replica holds at this moment. */
    static Footprint current(ShardHost host) {
        ShardStore store = host.stateMachine().store();
        return new Footprint(store.size(), Math.max(0, store.dataBytes()), Math.max(0, store.indexBytes()));
    }

    /** Returns the data of a range of slots that a replica owns. Must be called on the replica's event loop. */
    static Footprint ofSlots(ShardHost host, int first, int last) {
        ShardStore store = host.stateMachine().store();
        Footprint whole = current(host);
        long entries = store.countKeys(first, last);
        double share = (double) entries / Math.max(1, whole.entries());
        return new Footprint(entries, store.dataBytes(first, last), (long) (share * whole.indexBytes()));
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
}
