package io.elastickv.embedded.internal.placement.plan.model;

import io.elastickv.api.SlotRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The planner's view of a shard.
 *
 * @param id the shard's id
 * @param epoch the version of the shard's slot ownership; an operation applies only to the epoch for which it was
 *     planned
 * @param slots the slots that the shard owns, in ascending order
 * @param replicas the shard's replicas
 * @param leader the name of the leader's node, or null if no leader is known
 * @param preferredLeader the node that should lead the shard, or null if there is no preference. A leadership transfer
 *     makes its target the preferred leader. If an election chooses another node, the planner transfers the leadership
 *     back.
 * @param sizeBytes the number of bytes that a new replica has to fetch
 * @param relieved the shard's keys that are under hot-key relief
 * @param stamps the times of the most recent operations on the shard
 */
public record ShardState(
        int id,
        long epoch,
        List<SlotRange> slots,
        List<ReplicaState> replicas,
        @Nullable String leader,
        @Nullable String preferredLeader,
        long sizeBytes,
        List<RelievedKey> relieved,
        ShardStamps stamps) {

    public ShardState {
        slots = List.copyOf(slots);
        replicas = List.copyOf(replicas);
        relieved = List.copyOf(relieved);
    }

    /** Returns the number of slots that the shard owns. */
    public int slotCount() {
        int count = 0;
        for (SlotRange range : slots) {
            count += range.size();
        }
        return count;
    }

    /** Returns the replica on {@code node}, or null if there is none. */
    public @Nullable ReplicaState replicaOn(String node) {
        for (ReplicaState replica : replicas) {
            if (replica.node().equals(node)) {
                return replica;
            }
        }
        return null;
    }
}
