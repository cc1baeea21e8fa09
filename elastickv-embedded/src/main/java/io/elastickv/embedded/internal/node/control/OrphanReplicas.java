package io.elastickv.embedded.internal.node.control;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detects replicas that are not members of their Raft group but keep looking for the group's leader.
 *
 * <p>An <em>orphan</em> is a replica that was created but never became a member of its Raft group. An orphan arises if
 * a leader creates a replica and sends it data, but fails before the membership is committed.
 *
 * <p>A node cannot simply delete a replica that looks like an orphan. The node does not know whether the membership was
 * committed after all. If it was, the group may have relied on the replica's data.
 *
 * <p>A replica is created to be added in one specific version of the Raft configuration, such as version 7 (see
 * {@link io.elastickv.embedded.internal.placement.catalog.ReplicaKey}). If version 7 is committed without the replica,
 * the replica can never be added.
 *
 * <p>A node may delete a replica after receiving a committed configuration that meets two conditions:
 *
 * <ul>
 *   <li>The configuration has the version for which the replica was created, or a later version.
 *   <li>The configuration does not contain the replica.
 * </ul>
 *
 * <p>All calls for one shard must be made on that shard's event loop.
 */
final class OrphanReplicas {

    /**
     * How long a replica that is not a member of its group must look for a leader before the replica counts as left
     * behind (an orphan). A replica that is merely being added or removed stops looking sooner.
     */
    private static final long ORPHAN_AFTER_NANOS = 10_000_000_000L;

    /**
     * How long an orphan (a leftover replica that is not a member of its group) is remembered after the last report
     * about it. An orphan that still exists is reported several times per second.
     */
    private static final long SILENCE_NANOS = 5_000_000_000L;

    private record Orphan(int shard, String node) {}

    private record Sighting(long sinceNanos, long lastNanos, boolean told) {}

    private final Map<Orphan, Sighting> sightings = new ConcurrentHashMap<>();

    /**
     * Records a report that {@code node} has an orphan. An orphan is a replica that looks for a leader but is not a
     * member of the group.
     *
     * <p>Returns true if the caller should now exclude the orphan from the group. That is the case once the reports
     * have continued for {@link #ORPHAN_AFTER_NANOS}. The result is true again after each further such period, until
     * the caller confirms the exclusion through {@link #told}.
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
     * Records that the group has committed the exclusion of the leftover replica on {@code node}. The node may keep
     * reporting the replica until the node has deleted it. {@link #isLasting} returns false for those reports, so that
     * the replica is not excluded a second time.
     */
    void told(int shard, String node) {
        sightings.computeIfPresent(
                new Orphan(shard, node), (key, last) -> new Sighting(last.sinceNanos, last.lastNanos, true));
    }
}
