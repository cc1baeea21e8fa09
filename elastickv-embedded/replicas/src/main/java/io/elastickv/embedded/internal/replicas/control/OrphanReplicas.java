package io.elastickv.embedded.internal.replicas.control;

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
     * How long a replica outside its Raft group must keep looking for the group's leader before the replica counts as
     * abandoned (an orphan). The wait is needed because a replica is also briefly outside the group, and without a
     * leader, while it is being added or removed.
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
     * <p>Returns true if the reports about this replica have kept arriving for {@link #ORPHAN_AFTER_NANOS}. The caller
     * should then have the Raft group mark the replica as removed, and call {@link #told} once that has succeeded. Each
     * result of true restarts the wait. So if the removal fails and the reports continue, this method returns true
     * again one period later.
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
     * Records that the shard's Raft group has committed the removal of a leftover replica on {@code node}, so that the
     * removal is not requested twice. Until the node has deleted the replica, the node may keep reporting that the
     * replica has no leader. After this call, {@link #isLasting} ignores those reports and returns false.
     */
    void told(int shard, String node) {
        sightings.computeIfPresent(
                new Orphan(shard, node), (key, last) -> new Sighting(last.sinceNanos, last.lastNanos, true));
    }
}
