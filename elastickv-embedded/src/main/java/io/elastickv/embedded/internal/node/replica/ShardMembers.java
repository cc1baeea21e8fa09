package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.node.directory.Identities;
import io.elastickv.embedded.internal.node.directory.ShardBirth;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.placement.catalog.ShardPlacement;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The members of each shard's group as far as this node knows, from its own replicas and from what leaders tell. Only
 * committed configurations are in it: they are never taken back, and the later ones have larger versions. Thread-safe.
 */
public final class ShardMembers {

    private final Map<Integer, Configuration> known = new ConcurrentHashMap<>();
    /** The groups that the cluster was formed with: everybody knows their first members. */
    private final Set<Integer> formed = ConcurrentHashMap.newKeySet();

    private volatile IntFunction<@Nullable ShardRoute> routes = group -> null;

    /** The nodes of the voters, each once. */
    public static List<String> nodes(Configuration configuration) {
        return configuration.voters().stream().map(MemberId::node).distinct().toList();
    }

    /** The epoch of a shard whose group has these members. */
    static long epoch(Configuration configuration) {
        return 1 + configuration.version();
    }

    /** Starts with what the cluster was formed with, and tells the groups' routes of changes. */
    public void open(ClusterLayout layout, IntFunction<@Nullable ShardRoute> byGroup) {
        for (ShardPlacement placement : layout.groups()) {
            formed.add(placement.id());
            known.merge(placement.id(), ShardBirth.initial(layout, placement), ShardMembers::later);
        }
        routes = byGroup;
        known.forEach(this::tellRoute);
    }

    private static Configuration later(Configuration one, Configuration other) {
        return other.version() > one.version() ? other : one;
    }

    /**
     * Learns a committed configuration.
     *
     * @return whether it was news
     */
    public boolean learn(int shard, Configuration committed) {
        Configuration before = known.get(shard);
        if (committed.voters().isEmpty() || (before != null && before.version() >= committed.version())) {
            return false;
        }
        Configuration now = known.merge(shard, committed, ShardMembers::later);
        tellRoute(shard, now);
        return now.version() == committed.version();
    }

    /** Whether everybody knows that {@code shard} has these members, because the cluster was formed with them. */
    public boolean isAsFormed(int shard, Configuration committed) {
        return committed.version() == 0 && formed.contains(shard);
    }

    /** Tells the routes, some of which may be new, what is known. */
    public void tellRoutes() {
        known.forEach(this::tellRoute);
    }

    private void tellRoute(int shard, Configuration configuration) {
        ShardRoute route = routes.apply(shard);
        if (route != null) {
            route.learnReplicas(epoch(configuration), nodes(configuration));
        }
    }

    /** The newest committed members known of; null if the shard is not known. */
    public @Nullable Configuration of(int shard) {
        return known.get(shard);
    }

    /** Forgets a group that nobody has any more. */
    public void forget(int shard) {
        known.remove(shard);
    }

    /** The shards that are known, with their members. */
    public Map<Integer, Configuration> all() {
        return new TreeMap<>(known);
    }

    /**
     * Why a group with these members can elect no leader any more: too many of the data directories that its voters
     * were in are lost. Null if that is not so.
     *
     * @param unheard the nodes of which this one does not know the news; any of them may have a replica in a later
     *     configuration of the group, which then needs no backup
     */
    public static @Nullable String trouble(Configuration configuration, Identities identities, Set<String> unheard) {
        int remembering = 0;
        TreeSet<String> lost = new TreeSet<>();
        for (String voter : configuration.voters()) {
            String nodeId = identities.nodeIdOf(MemberId.node(voter));
            if (nodeId != null && isIn(voter, nodeId)) {
                remembering++;
            } else {
                lost.add(MemberId.node(voter));
            }
        }
        int quorum = configuration.voters().size() / 2 + 1;
        if (configuration.voters().isEmpty() || remembering >= quorum) {
            return null;
        }
        String loss = " have lost the data directories with theirs, " + remembering + " of "
                + configuration.voters().size() + " replicas are left and " + quorum + " are needed. ";
        return unheard.isEmpty()
                ? "no majority of its replicas remembers it: nodes " + lost + loss
                        + "Restore the cluster from a backup, or let it go on without what is lost"
                        + " (ClusterAdmin.goOnWithout)"
                : "no majority of the replicas that this node knows of remembers it: nodes " + lost + loss
                        + "There may be newer ones on nodes " + unheard
                        + ", from which this node has not heard yet: start them, or let them be reached";
    }

    /** Whether {@code member} is in the data directory {@code nodeId} of its node. */
    public static boolean isIn(String member, String nodeId) {
        String key = MemberId.key(member);
        String directory = ReplicaKey.directoryOf(nodeId);
        return key.startsWith(directory)
                && (key.length() == directory.length() || key.charAt(directory.length()) == '.');
    }
}
