package io.elastickv.embedded.internal.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Deals with groups that are there and that the catalog does not know: one that owns nothing is the rest of a merge, as of a
 * node that was away when it was deleted, and goes. Of others nothing is certain, so they are left alone.
 */
final class Strays {

    private Strays() {}

    /** The groups that neither the catalog nor an operation of it knows and that it has not buried, by number. */
    static Map<Integer, Members> find(Scene scene) {
        Map<Integer, Members> strays = new TreeMap<>(scene.members());
        strays.keySet().retainAll(scene.catalog().strangers(scene.members().keySet()));
        strays.keySet().removeAll(scene.catalog().graves().keySet());
        strays.values().removeIf(members -> members.replicas().isEmpty());
        return strays;
    }

    /** Deletes what nodes have kept of shards that are no more, once they answer. */
    static void bury(Scene scene, CatalogEdit edit) {
        Set<Integer> busy = scene.catalog().busyGroups();
        for (Grave grave : scene.catalog().graves().values()) {
            if (busy.contains(grave.shard())) {
                continue;
            }
            List<String> left = new ArrayList<>(grave.nodes());
            left.retainAll(scene.catalog().nodes().keySet());
            List<String> up = left.stream().filter(scene::isUp).toList();
            if (!up.isEmpty() && scene.actions().removeShard(grave.shard(), up).isDone()) {
                left.removeAll(up);
            }
            if (left.size() < grave.nodes().size()) {
                edit.put(new Grave(grave.shard(), left));
            }
        }
    }

    /** Deals with one; what was decided, null if nothing was. */
    static @Nullable String settle(int stray, Members members, Scene scene) {
        Ownership owned = scene.actions().ownership(stray);
        boolean empty = owned != null && owned.slots().isEmpty() && owned.given() == null;
        return empty && scene.actions().removeShard(stray, members.nodes()).isDone()
                ? "shard " + stray + ", which owns nothing, is deleted"
                : null;
    }
}
