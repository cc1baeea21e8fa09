package io.elastickv.embedded.internal.node.control;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detects replicas that keep looking for a leader although they are not members of their group.
 *
 * <p>Such an orphan was created, and received data, for a leader that failed before the replica's membership was
 * committed. The group may have relied on the orphan's data, so only a later configuration proves to the orphan's node
 * that the replica can be deleted (see {@link io.elastickv.embedded.internal.placement.catalog.ReplicaKey}). All calls
 * for one shard must be made on that shard's event loop.
 */
final class OrphanReplicas {

    /** A replica that is just being added or removed does not look for a leader for this long. */
    private static final long ORPHAN_AFTER_NANOS = 10_000_000_000L;

    /** An orphan is reported several times per second, so it is forgotten after this time without a report. */
    private static final long SILENCE_NANOS = 5_000_000_000L;

    private record Orphan(int shard, String node) {}

    private record Sighting(long sinceNanos, long lastNanos, boolean told) {}

    private final Map<Orphan, Sighting> sightings = new ConcurrentHashMap<>();

    /**
     * Records a report of an orphan. Returns true if the orphan has looked for a leader for a long time and has not
     * been excluded yet. In that case, the waiting period starts again.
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
