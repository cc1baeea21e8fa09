package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Handles Raft groups that exist on the nodes but are not listed in the catalog (the cluster's metadata). If such a
 * group owns no slots, it is left over from a merge and is deleted. If the group does own slots, its origin is
 * uncertain, so the group is left alone.
 */
final class OrphanGroups {

    private OrphanGroups() {}

    /**
     * Returns, by id, the Raft groups that exist on the nodes but are not listed in the catalog (the cluster's
     * metadata). Two kinds of group are left out: groups without replicas, and merged shards whose deletion the catalog
     * has already scheduled.
     */
    static Map<Integer, ReplicaSet> find(DriverContext context) {
        Map<Integer, ReplicaSet> orphans = new TreeMap<>(context.members());
        orphans.keySet().retainAll(context.catalog().orphans(context.members().keySet()));
        orphans.keySet().removeAll(context.catalog().tombstones().keySet());
        orphans.values().removeIf(members -> members.replicas().isEmpty());
        return orphans;
    }

    /**
     * Deletes the leftover replicas of shards that were merged into other shards. For each merged shard, the cluster's
     * metadata lists the nodes that may still hold a replica. This method deletes the replica on every listed node that
     * is reachable, and then takes the node off the list.
     */
    static void deleteMergedReplicas(DriverContext context, CatalogEdit edit) {
        Set<Integer> busy = context.catalog().busyGroups();
        for (Tombstone tombstone : context.catalog().tombstones().values()) {
            if (busy.contains(tombstone.shard())) {
                continue;
            }
            List<String> left = new ArrayList<>(tombstone.nodes());
            left.retainAll(context.catalog().nodes().keySet());
            List<String> up = left.stream().filter(context::isUp).toList();
            if (!up.isEmpty()
                    && context.actions().removeShard(tombstone.shard(), up).isDone()) {
                left.removeAll(up);
            }
            if (left.size() < tombstone.nodes().size()) {
                edit.put(new Tombstone(tombstone.shard(), left));
            }
        }
    }

    /**
     * Deletes a Raft group that is not in the catalog, provided that the group owns no slots. Returns a description of
     * the decision, or null if nothing was done.
     */
    static @Nullable String settle(int orphan, ReplicaSet members, DriverContext context) {
        Ownership owned = context.actions().ownership(orphan);
        boolean empty = owned != null && owned.slots().isEmpty() && owned.given() == null;
        return empty && context.actions().removeShard(orphan, members.nodes()).isDone()
                ? "shard " + orphan + " was deleted because it owns no slots"
                : null;
    }
}
