package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.placement.catalog.ShardPlacement;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.directory.Identities;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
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
 * The members of each shard's Raft group, as far as this node knows. The node learns the members from the local
 * replicas and from the reports of leaders. Thread-safe.
 *
 * <p>This class stores only committed Raft configurations, which are never rolled back. A committed configuration with
 * a higher version number is therefore always the later configuration.
 */
public final class ShardMembers {

    private final Map<Integer, Configuration> known = new ConcurrentHashMap<>();
    /** The groups that the cluster was formed with. Every node knows their initial members. */
    private final Set<Integer> formed = ConcurrentHashMap.newKeySet();

    private volatile IntFunction<@Nullable ShardRoute> routes = group -> null;

    /** Returns the distinct nodes of the voters. */
    public static List<String> nodes(Configuration configuration) {
        return configuration.voters().stream().map(MemberId::node).distinct().toList();
    }

    /**
     * Returns a number that is higher for each later Raft configuration of a shard. This node's routing information for
     * the shard receives the number with each list of replicas, and uses the number to recognize the newer list.
     */
    static long epoch(Configuration configuration) {
        return 1 + configuration.version();
    }

    /**
     * Records the members that each Raft group had when the cluster was formed. After this call, every change of a
     * group's members also updates the group's {@code ShardRoute}. This node uses that route to decide where to send
     * the group's requests.
     */
    public void open(ClusterLayout layout, IntFunction<@Nullable ShardRoute> byGroup) {
        for (ShardPlacement placement : layout.groups()) {
            formed.add(placement.id());
            known.merge(placement.id(), SplitOrigin.initial(layout, placement), ShardMembers::later);
        }
        routes = byGroup;
        known.forEach(this::publishRoute);
    }

    private static Configuration later(Configuration one, Configuration other) {
        return other.version() > one.version() ? other : one;
    }

    /**
     * Records a committed configuration.
     *
     * @return whether the configuration is newer than the one that was known
     */
    public boolean learn(int shard, Configuration committed) {
        Configuration before = known.get(shard);
        if (committed.voters().isEmpty() || (before != null && before.version() >= committed.version())) {
            return false;
        }
        Configuration now = known.merge(shard, committed, ShardMembers::later);
        publishRoute(shard, now);
        return now.version() == committed.version();
    }

    /**
     * Returns whether {@code committed} is the configuration that {@code shard} had when the cluster was formed. Every
     * node already knows that configuration.
     */
    public boolean isAsFormed(int shard, Configuration committed) {
        return committed.version() == 0 && formed.contains(shard);
    }

    /** Passes the known members to all routes, including routes that were created recently. */
    public void publishRoutes() {
        known.forEach(this::publishRoute);
    }

    private void publishRoute(int shard, Configuration configuration) {
        ShardRoute route = routes.apply(shard);
        if (route != null) {
            route.learnReplicas(epoch(configuration), nodes(configuration));
        }
    }

    /** Returns the newest known committed configuration of {@code shard}, or null if the shard is unknown. */
    public @Nullable Configuration of(int shard) {
        return known.get(shard);
    }

    /** Forgets a group that no longer exists. */
    public void forget(int shard) {
        known.remove(shard);
    }

    /** Returns the known shards with their members. */
    public Map<Integer, Configuration> all() {
        return new TreeMap<>(known);
    }

    /**
     * Checks whether a group with these members cannot elect a leader because too many voters have lost their data
     * directories. Returns a message that explains the problem, or null if the group does not have this problem.
     *
     * @param unheard the nodes whose current status this node does not know. These nodes may hold newer replicas of the
     *     Raft group, so the returned message advises starting them. The message advises restoring a backup only if
     *     this set is empty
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
        String loss = " have lost the data directories that held their replicas; " + remembering + " of "
                + configuration.voters().size() + " replicas are left and " + quorum + " are needed. ";
        return unheard.isEmpty()
                ? "a majority of its replicas has lost its data: nodes " + lost + loss
                        + "Restore the cluster from a backup, or let it continue without the lost data"
                        + " (ClusterAdmin.goOnWithout)"
                : "a majority of the replicas known to this node has lost its data: nodes " + lost + loss
                        + "There may be newer replicas on nodes " + unheard
                        + ", from which this node has not heard yet: start them, or make them reachable";
    }

    /**
     * Returns whether the replica with the Raft member ID {@code member} belongs to the data directory whose ID is
     * {@code nodeId}.
     */
    public static boolean isIn(String member, String nodeId) {
        String key = MemberId.key(member);
        String directory = ReplicaKey.directoryOf(nodeId);
        return key.startsWith(directory)
                && (key.length() == directory.length() || key.charAt(directory.length()) == '.');
    }
}
