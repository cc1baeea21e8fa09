package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The catalog's record of a shard. The record does not list the shard's replicas or its current leader, because the
 * shard's own Raft group is the authority on both.
 *
 * @param id the shard's id, which is never reused
 * @param epoch the version of the shard's slot ownership; if two shards claim a slot, the claim with the higher epoch
 *     wins
 * @param slots the slots that the shard owns
 * @param preferredLeader the node that should lead the shard, or null if there is no preference
 * @param stamps the times of the most recent operations on the shard
 * @param relieved the shard's hot keys that get special handling: reads of these keys are spread over the replicas, and
 *     writes to them are rate-limited
 */
public record CatalogShard(
        int id,
        long epoch,
        SlotRange slots,
        @Nullable String preferredLeader,
        ShardStamps stamps,
        List<RelievedKey> relieved) {

    public CatalogShard {
        relieved = List.copyOf(relieved);
    }

    /**
     * Returns a copy of this record with the given slots and the given epoch (the version number of the shard's set of
     * slots). Hot keys that lie outside the given slots are left out of the copy's {@link #relieved} list.
     */
    public CatalogShard owning(SlotRange other, long otherEpoch) {
        List<RelievedKey> kept = new ArrayList<>(relieved);
        kept.removeIf(key -> !other.contains(key.slot()));
        return new CatalogShard(id, otherEpoch, other, preferredLeader, stamps, kept);
    }

    public CatalogShard preferring(@Nullable String node) {
        return new CatalogShard(id, epoch, slots, node, stamps, relieved);
    }

    public CatalogShard with(ShardStamps other) {
        return new CatalogShard(id, epoch, slots, preferredLeader, other, relieved);
    }

    public CatalogShard relieving(RelievedKey key) {
        if (relieved.contains(key)) {
            return this;
        }
        List<RelievedKey> more = new ArrayList<>(relieved);
        more.add(key);
        return new CatalogShard(id, epoch, slots, preferredLeader, stamps, more);
    }

    public CatalogShard notRelieving(RelievedKey key) {
        List<RelievedKey> fewer = new ArrayList<>(relieved);
        fewer.remove(key);
        return new CatalogShard(id, epoch, slots, preferredLeader, stamps, fewer);
    }
}
