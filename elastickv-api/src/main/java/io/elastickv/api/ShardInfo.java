package io.elastickv.api;

import java.util.List;
import java.util.Optional;

/**
 * Describes a shard, which is a Raft group that stores the keys of some slots.
 *
 * @param id the ID of the shard
 * @param slots the slot ranges that the shard owns, in ascending order
 * @param epoch a number that increases whenever the shard's slots or replicas change
 * @param replicas the names of the nodes that have a voting replica of the shard
 * @param leader the name of the node that leads the shard, or empty if no leader is known
 * @param term the Raft term in which the leader was last seen
 * @param state whether the shard is serving requests
 */
public record ShardInfo(
        int id,
        List<SlotRange> slots,
        long epoch,
        List<String> replicas,
        Optional<String> leader,
        long term,
        State state)
        implements ClusterStatus.Shard {

    /** The state of a shard, as seen by the local node. */
    public enum State {
        /** The shard has a known leader and serves requests. */
        SERVING,
        /**
         * The shard has no leader that serves. If {@link ShardInfo#leader} is empty, an election is in progress, or a
         * majority of the replicas is unreachable. Otherwise the leader does not answer reads or writes, for a reason
         * that {@link ClusterStatus#problems} gives. The second case causes no {@link ClusterEvent}.
         */
        NO_LEADER,
        /**
         * The shard's replica on the local node has failed. The node logs the reason and reopens the replica
         * automatically.
         */
        FAILED
    }

    /**
     * Returns whether this shard owns a slot.
     *
     * @param slot the slot
     * @return {@code true} if one of the shard's ranges contains the slot
     */
    public boolean owns(int slot) {
        for (SlotRange range : slots) {
            if (range.contains(slot)) {
                return true;
            }
        }
        return false;
    }
}
