package io.elastickv.api;

import java.time.Duration;

/**
 * The replication progress of one replica, as seen by the shard's leader.
 *
 * @param node the name of the node that stores the replica
 * @param leader whether the replica is the leader
 * @param voter whether the replica votes and counts towards a majority. A replica that does not vote is a learner: a
 *     new replica that becomes a voter after catching up. While a lost replica is being replaced, the old replica and
 *     the new replica are both listed.
 * @param matchIndex the highest index up to which the replica's log is known to match the leader's log. If the
 *     replica's data directory was lost, the index is 0. The lost replica still counts as a voter until a rebuilt
 *     replica replaces it.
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
