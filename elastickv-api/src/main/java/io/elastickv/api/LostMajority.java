package io.elastickv.api;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Describes a shard that cannot elect a leader because a majority of its replicas is permanently lost.
 *
 * @param shard a label for the shard, such as {@code shard 3}; the label {@code the catalog} stands for the Raft group
 *     that stores the cluster's metadata
 * @param lostNodes the nodes that lost their replica of the shard. A node is also listed if a machine crash destroyed
 *     only the most recent writes of its replica.
 * @param survivor the node with the most up-to-date surviving replica, from which the shard could continue; empty if no
 *     replica survives
 * @param lastEntry the index of the last entry in the surviving replica's log
 * @param completeUntil the time up to which the surviving replica has all acknowledged writes. Later writes may be
 *     lost. The time comes from the clock of the node that led the shard at that moment.
 * @see ClusterView#lostMajorities
 */
public record LostMajority(
        String shard, List<String> lostNodes, Optional<String> survivor, long lastEntry, Instant completeUntil) {

    /**
     * Creates an instance with an unmodifiable copy of the list.
     *
     * @param shard a label for the shard, such as {@code shard 3}; the label {@code the catalog} stands for the Raft
     *     group that stores the cluster's metadata
     * @param lostNodes the nodes that lost their replica of the shard. A node is also listed if a machine crash
     *     destroyed only the most recent writes of its replica.
     * @param survivor the node with the most up-to-date surviving replica, from which the shard could continue; empty
     *     if no replica survives
     * @param lastEntry the index of the last entry in the surviving replica's log
     * @param completeUntil the time up to which the surviving replica has all acknowledged writes. Later writes may be
     *     lost. The time comes from the clock of the node that led the shard at that moment.
     */
    public LostMajority {
        lostNodes = List.copyOf(lostNodes);
    }

    /**
     * Describes the data that may be lost if the shard continues from the surviving replica.
     *
     * @return a human-readable description
     */
    public String loss() {
        return survivor.isEmpty()
                ? shard + ": no replica survives, because its only replicas were on " + lostNodes + ". Restore a backup"
                : shard + ": continues from log entry " + lastEntry + " of node " + survivor.get()
                        + ". All writes acknowledged before " + completeUntil + " are preserved. Writes that nodes "
                        + lostNodes
                        + " acknowledged later may be lost, and the lost writes cannot be identified";
    }
}
