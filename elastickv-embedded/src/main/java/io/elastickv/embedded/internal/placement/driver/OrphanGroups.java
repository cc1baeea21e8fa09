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
 * Handles groups that the catalog does not know: one without slots is left over from a merge, and is deleted. Of others
 * nothing is certain, so they are left alone.
 */
final class OrphanGroups {

    private OrphanGroups() {}

    /** The groups that neither the catalog nor an operation of it knows and that it has not buried, by number. */
    static Map<Integer, ReplicaSet> find(Scene scene) {
        Map<Integer, ReplicaSet> orphans = new TreeMap<>(scene.members());
        orphans.keySet().retainAll(scene.catalog().orphans(scene.members().keySet()));
        orphans.keySet().removeAll(scene.catalog().tombstones().keySet());
        orphans.values().removeIf(members -> members.replicas().isEmpty());
        return orphans;
    }

    /** Deletes what nodes have kept of shards that are no more, once they answer. */
    static void bury(Scene scene, CatalogEdit edit) {
        Set<Integer> busy = scene.catalog().busyGroups();
        for (Tombstone tombstone : scene.catalog().tombstones().values()) {
            if (busy.contains(tombstone.shard())) {
                continue;
            }
            List<String> left = new ArrayList<>(tombstone.nodes());
            left.retainAll(scene.catalog().nodes().keySet());
            List<String> up = left.stream().filter(scene::isUp).toList();
            if (!up.isEmpty()
                    && scene.actions().removeShard(tombstone.shard(), up).isDone()) {
                left.removeAll(up);
            }
            if (left.size() < tombstone.nodes().size()) {
                edit.put(new Tombstone(tombstone.shard(), left));
            }
        }
    }

    /** Deals with one; what was decided, null if nothing was. */
    static @Nullable String settle(int orphan, ReplicaSet members, Scene scene) {
        Ownership owned = scene.actions().ownership(orphan);
        boolean empty = owned != null && owned.slots().isEmpty() && owned.given() == null;
        return empty && scene.actions().removeShard(orphan, members.nodes()).isDone()
                ? "shard " + orphan + ", which owns nothing, is deleted"
                : null;
    }
}
