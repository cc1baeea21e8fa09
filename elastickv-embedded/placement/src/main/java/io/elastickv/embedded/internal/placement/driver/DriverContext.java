package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the placement driver needs to execute a step of an operation, such as a replica move. The context has
 * three parts:
 *
 * <ul>
 *   <li>one revision of the catalog (the cluster's metadata)
 *   <li>the state of the cluster, as observed at one instant
 *   <li>the requests that the driver can send to shards and nodes
 * </ul>
 *
 * @param period the time span since this placement driver became the only writer of the cluster's metadata. If the
 *     driver has never reached a node, the node counts as having been down since the start of this span.
 * @param now the current time, in milliseconds since 1970
 */
public record DriverContext(
        CatalogState catalog,
        Map<Integer, ReplicaSet> members,
        Map<String, ObservedNode> nodes,
        Actions actions,
        DriverSettings settings,
        DriverPeriod period,
        long now) {

    /** Returns a copy with another current time. */
    DriverContext at(long millis) {
        return new DriverContext(catalog, members, nodes, actions, settings, period, millis);
    }

    public boolean isUp(String node) {
        ObservedNode seen = nodes.get(node);
        return seen != null && seen.up();
    }

    /** Returns the node that is observed to lead the group, or null if no leader is known. */
    public @Nullable String leaderOf(int group) {
        ReplicaSet known = members.get(group);
        return known == null ? null : known.leader();
    }

    public @Nullable ReplicaState replica(int group, String node) {
        ReplicaSet known = members.get(group);
        return known == null ? null : known.on(node);
    }

    /**
     * Chooses a node that can take over the Raft group's leadership from {@code node}. The candidates are the reachable
     * voters that have caught up. If the group's preferred leader is a candidate, the result is the preferred leader.
     * If not, the result is the candidate whose name sorts first. Returns null if there is no candidate.
     */
    public @Nullable String successorOf(int group, String node) {
        CatalogShard shard = catalog.group(group);
        ReplicaSet known = members.get(group);
        String best = null;
        for (ReplicaState replica : known == null ? List.<ReplicaState>of() : known.replicas()) {
            String other = replica.node();
            if (!other.equals(node) && replica.voter() && replica.caughtUp() && isUp(other)) {
                if (shard != null && other.equals(shard.preferredLeader())) {
                    return other;
                }
                best = best == null || other.compareTo(best) < 0 ? other : best;
            }
        }
        return best;
    }

    /** Returns the reason why the node may still have a replica, or null if the node certainly has none. */
    public @Nullable String whyNotEmpty(String node) {
        Set<Integer> groups = new TreeSet<>(catalog.shards().keySet());
        groups.add(Catalog.GROUP);
        groups.addAll(members.keySet());
        groups.removeAll(catalog.tombstones().keySet());
        for (int group : groups) {
            ReplicaSet known = members.get(group);
            if (known == null || (known.leader() == null && !known.replicas().isEmpty())) {
                return "the current replicas of " + GroupName.of(group) + " are not known";
            }
            if (known.on(node) != null) {
                return "the node still has a replica of " + GroupName.of(group);
            }
        }
        return null;
    }
}
