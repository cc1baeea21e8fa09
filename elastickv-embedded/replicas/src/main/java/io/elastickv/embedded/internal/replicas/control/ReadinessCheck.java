package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.api.Readiness;
import io.elastickv.api.ReplicaInfo;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a node is ready and whether it can be stopped safely, by querying the leaders of all groups.
 * Thread-safe; {@link #of} blocks.
 */
public final class ReadinessCheck {

    /**
     * The maximum duration of a readiness check. The duration exceeds the heartbeat interval. It also exceeds the time
     * that a healthy follower needs to catch up with the leader.
     */
    private static final long MAX_CHECK_NANOS = 2_000_000_000L;

    /**
     * How long a check waits for the response of one group's leader. The wait is short, so that time remains to ask the
     * leaders of the other groups.
     */
    private static final long ANSWER_NANOS = 200_000_000L;

    private final String self;
    private final Environment environment;
    /**
     * Returns a new health tracker for each Raft group, by group ID. The map is empty until the cluster has formed. The
     * argument tells whether the node to be checked is storage-less (stores no data).
     */
    private final Function<Boolean, Map<Integer, GroupHealth>> trackers;

    private final Router router;
    private final ControlClient control;
    /**
     * The Raft groups in which this node was ready, according to the last response from each group's leader. The node
     * is ready in a group if its replica has caught up, or if it needs no replica of that group.
     */
    private final Set<Integer> complete = ConcurrentHashMap.newKeySet();

    /** Creates a check of the groups that the catalog lists. {@code disposable} tests the name of a node. */
    public ReadinessCheck(
            String self,
            Supplier<CatalogState> catalog,
            Predicate<String> disposable,
            Router router,
            ControlClient control) {
        this(self, router, control, storageless -> groups(catalog, disposable, storageless));
    }

    /**
     * Returns a readiness check for a cluster with a single Raft group. Every node that stores data has a replica of
     * that group, as a voter or as a learner.
     */
    public static ReadinessCheck ofOneGroup(String self, int group, Router router, ControlClient control) {
        return new ReadinessCheck(
                self,
                router,
                control,
                storageless -> router.table() == null
                        ? Map.of()
                        : Map.of(group, GroupHealth.withPermanentLearners(GroupName.of(group), !storageless)));
    }

    private ReadinessCheck(
            String self, Router router, ControlClient control, Function<Boolean, Map<Integer, GroupHealth>> trackers) {
        this.environment = control.environment();
        this.self = self;
        this.trackers = trackers;
        this.router = router;
        this.control = control;
    }

    /**
     * Implements {@link io.elastickv.api.ClusterView#readiness}.
     *
     * @param storageless whether the node is known to store no data, so that no replica is expected on it
     */
    public Readiness of(String node, boolean storageless, Duration timeout) {
        long began = environment.nanoTime();
        long deadlineNanos = began + Math.min(Timeouts.nanos(timeout), MAX_CHECK_NANOS);
        Map<Integer, GroupHealth> groups = trackers.apply(storageless);
        if (groups.isEmpty()) {
            List<String> why = List.of("the cluster has not formed yet");
            return new Readiness(node, why, why);
        }
        Map<Integer, GroupHealth> open = new TreeMap<>(groups);
        do {
            open.entrySet().removeIf(group -> {
                GroupHealth health = group.getValue();
                // Read the clock first, or a late response would make a contact from before the check look recent.
                Duration asking = Duration.ofNanos(environment.nanoTime() - began);
                health.heard(ask(group.getKey(), deadlineNanos), asking);
                return health.isWhole() || (health.missing(node) == null && health.needed(node) == null);
            });
        } while (!open.isEmpty() && environment.awaitRetry(Backoff.QUICK, deadlineNanos));
        List<String> missing = new ArrayList<>();
        List<String> needed = new ArrayList<>();
        groups.forEach((group, health) -> {
            add(missing, missing(group, health, node));
            add(needed, health.needed(node));
        });
        return new Readiness(node, missing, needed);
    }

    /**
     * Returns the reason why {@code node} lacks a complete replica of the group, or null if nothing is missing.
     *
     * <p>When this node checks itself and the group's leader does not respond, the result of the previous check is
     * used. A replica that was up to date in the previous check still counts as up to date, because a running node does
     * not lose data.
     *
     * <p>A node relies on its previous readiness check so that one failed leader does not make all the healthy nodes
     * look unready. Only a group's leader can confirm that a replica is up to date. If every check needed a new
     * confirmation, all nodes in a leaderless group would report "not ready", and a load balancer would stop using
     * them.
     */
    private @Nullable String missing(int group, GroupHealth health, String node) {
        String missing = health.missing(node);
        if (!node.equals(self)) {
            return missing;
        }
        if (!health.isKnown()) {
            return complete.contains(group) ? null : missing;
        }
        if (missing == null) {
            complete.add(group);
        } else {
            complete.remove(group);
        }
        return missing;
    }

    private static void add(List<String> reasons, @Nullable String reason) {
        if (reason != null) {
            reasons.add(reason);
        }
    }

    private static Map<Integer, GroupHealth> groups(
            Supplier<CatalogState> catalog, Predicate<String> disposable, boolean storageless) {
        CatalogState known = catalog.get();
        IntFunction<Predicate<String>> standsBy =
                group -> disposable.and(node -> !catalog.get().isAdding(group, node));
        if (known.revision() == 0) {
            return Map.of();
        }
        int staying = (int) known.nodes().values().stream()
                .filter(node -> node.lifecycle() != NodeState.Lifecycle.DRAINING)
                .count();
        int wanted = Math.min(known.settings().replicationFactor(), staying);
        // If every node should have a replica of a group, a node without that replica is not ready. An example is a
        // cluster with three nodes and a replication factor of three. Apply this rule only if automatic placement is
        // on, because otherwise nothing would create the missing replica.
        boolean isRepaired = !storageless && known.settings().automation() != AutomationSwitches.OFF;
        Map<Integer, GroupHealth> groups = new TreeMap<>();
        known.shards()
                .keySet()
                .forEach(shard -> groups.put(
                        shard,
                        new GroupHealth(
                                GroupName.of(shard), wanted, isRepaired && wanted == staying, standsBy.apply(shard))));
        int ofCatalog = Catalog.replicas(staying);
        groups.put(
                Catalog.GROUP,
                new GroupHealth(
                        GroupName.of(Catalog.GROUP),
                        ofCatalog,
                        isRepaired && ofCatalog == staying,
                        standsBy.apply(Catalog.GROUP)));
        return groups;
    }

    private @Nullable List<ReplicaInfo> ask(int group, long deadlineNanos) {
        ShardRoute route = router.route(group);
        String leader = route == null ? null : route.leader();
        long latestNanos = environment.nanoTime() + ANSWER_NANOS;
        return leader == null
                ? null
                : control.replication(leader, group, latestNanos - deadlineNanos < 0 ? latestNanos : deadlineNanos);
    }
}
