package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.api.SlotRange;
import java.util.List;

/**
 * The slots of a shard and the nodes that hold its replicas.
 *
 * @param id the shard's id
 * @param epoch the version of the shard's slot ownership and membership
 * @param slots the slots that the shard owns
 * @param replicas the names of the nodes that hold a replica, starting with the preferred leader
 */
public record ShardPlacement(int id, long epoch, List<SlotRange> slots, List<String> replicas) {

    /** Returns the node that should lead the shard. The preferred leaders are spread evenly over the nodes. */
    public String preferredLeader() {
        return replicas.get(0);
    }
}
