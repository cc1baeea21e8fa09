package io.elastickv.embedded.internal.node.control;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detects replicas that keep looking for a leader although they are not members of their group.
 *
 * <p>When a leader creates a replica and sends it data, but fails before the replica's membership is committed, the
 * replica is left behind as an <em>orphan</em>. The orphan's node cannot simply delete the replica, because the node
 * does not know whether the replica became a member and the group has relied on its data.
 *
 * <p>Each added replica is created for a specific version of the Raft configuration, and cannot be added once the group
 * has reached that version (see {@link io.elastickv.embedded.internal.placement.catalog.ReplicaKey}). A node may delete
 * its replica only after it receives a committed configuration that has this version or a later one and does not
 * contain the replica.
 *
 * <p>All calls for one shard must be made on that shard's event loop.
 */
final class OrphanReplicas {

    /**
     * How long a non-member must look for a leader before it counts as an orphan. A replica that is merely being added
     * or removed does not look for this long.
     */
    private static final long ORPHAN_AFTER_NANOS = 10_000_000_000L;

    /** An orphan is reported several times per second, so it is forgotten after this time without a report. */
    private static final long SILENCE_NANOS = 5_000_000_000L;

    private record Orphan(int shard, String node) {}

    private record Sighting(long sinceNanos, long lastNanos, boolean told) {}

    private final Map<Orphan, Sighting> sightings = new ConcurrentHashMap<>();

    /**
     * Records a report that {@code node} has an orphan, which is a replica that looks for a leader but is not a member
     * of the group. Returns true if the reports have continued for {@link #ORPHAN_AFTER_NANOS}, and then starts
     * measuring that time anew. Returns false once the group has excluded the orphan (see {@link #told}).
     */
    boolean isLasting(int shard, String node, long nowNanos) {
        Orphan orphan = new Orphan(shard, node);
        Sighting before = sightings.get(orphan);
        if (before == null || nowNanos - before.lastNanos > SILENCE_NANOS) {
            sightings.values().removeIf(last -> nowNanos - last.lastNanos > SILENCE_NANOS);
            sightings.put(orphan, new Sighting(nowNanos, nowNanos, false));
            return false;
        }
        boolean lasting = !before.told && nowNanos - before.sinceNanos >= ORPHAN_AFTER_NANOS;
        sightings.put(orphan, new Sighting(lasting ? nowNanos : before.sinceNanos, nowNanos, before.told));
        return lasting;
    }

    /**
     * Records that the group has committed a configuration that excludes the leftover replica on {@code node}, so that
     * the node may delete the replica. {@link #isLasting} then returns false for this replica, however long the
     * deletion takes.
     */
    void told(int shard, String node) {
        sightings.computeIfPresent(
                new Orphan(shard, node), (key, last) -> new Sighting(last.sinceNanos, last.lastNanos, true));
    }
}
