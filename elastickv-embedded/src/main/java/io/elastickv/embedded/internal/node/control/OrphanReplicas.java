package io.elastickv.embedded.internal.node.control;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detects replicas that are not members of their Raft group but keep looking for the group's leader.
 *
 * <p>An <em>orphan</em> is a replica that was created but never became a member of its Raft group. An orphan arises if
 * a leader creates a replica and sends it data, but fails before the membership is committed.
 *
 * <p>A node cannot simply delete a replica that seems never to have joined its Raft group. The group may have committed
 * the replica's membership without the node's knowledge. In that case, the group may have relied on the replica's data.
 *
 * <p>Each new replica is meant to join its Raft group in one specific version of the group's configuration, such as
 * version 7 (see {@link io.elastickv.embedded.internal.placement.catalog.ReplicaKey}). If version 7 is committed
 * without the replica, the replica can never join.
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
     * The time after which a replica counts as an orphan (left behind). The time runs while the replica is not a member
     * of its Raft group and is looking for a leader. A replica that is merely being added or removed stops looking
     * sooner.
     */
    private static final long ORPHAN_AFTER_NANOS = 10_000_000_000L;

    /**
     * The time for which an orphan is remembered after it was last reported. An orphan is a leftover replica that is
     * not a member of its group. An orphan that still exists is reported several times per second.
     */
    private static final long SILENCE_NANOS = 5_000_000_000L;

    private record Orphan(int shard, String node) {}

    private record Sighting(long sinceNanos, long lastNanos, boolean told) {}

    private final Map<Orphan, Sighting> sightings = new ConcurrentHashMap<>();

    /**
     * Records a report that {@code node} has an orphan. An orphan is a replica that looks for a leader but is not a
     * member of the group.
     *
     * <p>Returns true if the orphan has been reported for {@link #ORPHAN_AFTER_NANOS}. The caller should then have the
     * group mark the orphan as removed, and confirm that through {@link #told}. Until the caller confirms, the method
     * returns true once more each time the reports have continued for another such period.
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
     * Records that the Raft group has committed the removal of the orphan on {@code node}. The node may keep reporting
     * the orphan until the node has deleted that replica. {@link #isLasting} returns false for those reports, so that
     * the caller does not request the removal a second time.
     */
    void told(int shard, String node) {
        sightings.computeIfPresent(
                new Orphan(shard, node), (key, last) -> new Sighting(last.sinceNanos, last.lastNanos, true));
    }
}
