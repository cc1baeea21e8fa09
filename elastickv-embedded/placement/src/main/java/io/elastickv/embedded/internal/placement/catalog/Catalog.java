package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.GroupName;
import java.util.List;

/**
 * Constants and helpers for the catalog, the Raft group that stores the cluster's metadata. The metadata lists the
 * nodes, the shards and the placement operations. The catalog is replicated in the same way as a shard, but has its own
 * key space and has replicas on only some of the nodes.
 */
public final class Catalog {

    /** The id of the catalog's Raft group, which is higher than every shard id. */
    public static final int GROUP = GroupName.CATALOG;

    /** The number of catalog replicas in a cluster with enough nodes. Five replicas tolerate the loss of two. */
    public static final int REPLICAS = 5;

    private Catalog() {}

    /**
     * Returns the number of replicas that the catalog should have when {@code nodes} nodes store data. The number is
     * odd, except in a cluster of two nodes.
     */
    public static int replicas(int nodes) {
        return nodes >= REPLICAS ? REPLICAS : nodes == 4 ? 3 : nodes;
    }

    /** Returns the placement that the catalog had when the cluster was formed. */
    public static ShardPlacement placement(ClusterLayout layout) {
        List<Member> initial = layout.initialMembers();
        return new ShardPlacement(
                GROUP,
                1,
                List.of(new SlotRange(0, KeySlot.COUNT - 1)),
                initial.subList(0, replicas(initial.size())).stream()
                        .map(Member::name)
                        .toList());
    }
}
