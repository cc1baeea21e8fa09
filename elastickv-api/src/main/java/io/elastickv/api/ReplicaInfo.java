package io.elastickv.api;

import java.time.Duration;

/**
 * The replication progress of one replica, as seen by the shard's leader.
 *
 * @param node the name of the node that stores the replica
 * @param leader whether the replica is the leader
 * @param voter whether the replica votes and counts towards a majority. A replica that is not a voter is a learner,
 *     which is being added and becomes a voter after catching up. While a node's lost replica is being replaced, both
 *     the old and the new replica are listed.
 * @param matchIndex the highest log index up to which the replica is known to match the leader. The index is 0 for a
 *     replica whose data directory was lost. Such a replica counts as a voter until the rebuilt replica takes its
 *     place.
 * @param commitIndex the leader's commit index at the time of the query
 * @param sinceLastContact the time since the leader last received a message from the replica; zero for the leader
 *     itself
 * @see ClusterView#replicas
 */
public record ReplicaInfo(
        String node, boolean leader, boolean voter, long matchIndex, long commitIndex, Duration sinceLastContact) {

    /**
     * Returns how far the replica is behind the leader.
     *
     * @return the number of committed log entries that the replica may not have yet
     */
    public long lag() {
        return Math.max(0, commitIndex - matchIndex);
    }
}
