package io.elastickv.embedded.internal.node.control;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detects replicas that keep looking for a leader although they are not members of their group.
 *
 * <p>Such a replica is called an orphan. An orphan remains when a leader creates a replica and sends it data, but fails
 * before the replica's membership is committed. The orphan's node cannot simply delete the replica, because the group
 * may have relied on its data. The deletion is safe only once the node receives a later configuration that does not
 * include the replica (see {@link io.elastickv.embedded.internal.placement.catalog.ReplicaKey}).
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
     * of the group. Returns true if the orphan has been reported for a long time and no committed configuration has
     * excluded it yet. After a result of true, the waiting period starts again.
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
     * Records that a committed configuration excludes the orphan. One such configuration is enough, however long the
     * node takes to delete the replica.
     */
    void told(int shard, String node) {
        sightings.computeIfPresent(
                new Orphan(shard, node), (key, last) -> new Sighting(last.sinceNanos, last.lastNanos, true));
    }
}
