package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The data about all nodes for one run of the planner, stored as one array per attribute. The arrays are ordered by
 * node name. {@link #UNKNOWN} is the index for a node that the cluster's metadata does not list. Loads and counts
 * already include the expected effects of running and planned operations.
 */
final class NodeTable {

    static final int UNKNOWN = -1;

    /**
     * How long the planner prefers other nodes after a node has failed to take a new replica, in multiples of the retry
     * delay {@link PlanSettings.Cooldowns#failureMillis}. If the preference lasted for only one retry delay, it would
     * be over by the next attempt, and the planner could choose the same node again and again.
     */
    private static final int DOUBTFUL_COOLDOWNS = 12;

    final int size;
    /**
     * Whether the node is active, which means reachable and neither joining nor draining. {@link #mean} divides by the
     * number of active nodes.
     */
    final boolean[] active;
    /**
     * Whether the node may receive replicas. The node must be {@link #active}. In addition, a node that has failed to
     * take a replica is excluded until the waiting period after that failure is over.
     */
    final boolean[] hostable;
    /** Whether the node recently failed to take a replica. Such a node is chosen only if no other node qualifies. */
    final boolean[] doubtful;
    /** The expected cost of the node's total load, including its leaderships. */
    final double[] load;
    /** The part of {@link #load} that results from leading shards. */
    final double[] leadLoad;
    /** The long-term average of {@link #load}. */
    final double[] steadyLoad;
    /** The long-term average of {@link #leadLoad}. */
    final double[] steadyLead;
    /** The expected number of replicas on the node. */
    final double[] replicas;
    /** The expected number of shards that the node leads. */
    final double[] leaders;
    /** The total number of slots in the shards that the node leads. */
    final double[] slotsLed;
    /** The node's expected free disk space. */
    final long[] freeBytes;

    final int[] zone;
    final int zones;
    final int[] machine;
    final int machines;
    final int activeCount;
    /** The number of nodes that are unreachable but may still return. */
    final int awaited;
    /** Whether the cluster has a disposable node. */
    final boolean anyDisposable;
    /** Whether a node {@link #isDeparting}. */
    final boolean anyDeparting;
    /** Whether a disposable node is draining. */
    final boolean anyStopping;
    /** Whether an active node is {@link #doubtful}. */
    final boolean anyDoubtful;

    private final NodeState[] states;
    private final Set<String> slowNodes;
    private final boolean[] up;
    private final boolean[] lost;
    private final boolean[] draining;
    private final Map<String, Integer> byName;

    NodeTable(List<NodeState> nodes, Set<String> slowNodes, PlanSettings settings, long now) {
        this.slowNodes = slowNodes;
        List<NodeState> sorted = new ArrayList<>(nodes);
        sorted.sort(Comparator.comparing(NodeState::name));
        size = sorted.size();
        states = sorted.toArray(new NodeState[0]);
        byName = new HashMap<>(size * 2);
        up = new boolean[size];
        lost = new boolean[size];
        draining = new boolean[size];
        active = new boolean[size];
        hostable = new boolean[size];
        doubtful = new boolean[size];
        load = new double[size];
        leadLoad = new double[size];
        steadyLoad = new double[size];
        steadyLead = new double[size];
        replicas = new double[size];
        leaders = new double[size];
        slotsLed = new double[size];
        freeBytes = new long[size];
        zone = new int[size];
        machine = new int[size];
        Map<String, Integer> firstOnMachine = new HashMap<>();
        Map<String, Integer> zoneNumbers = new HashMap<>();
        int alive = 0;
        int absent = 0;
        for (int i = 0; i < size; i++) {
            NodeState node = states[i];
            if (byName.put(node.name(), i) != null) {
                throw new IllegalArgumentException("two nodes are named " + node.name());
            }
            zone[i] = zoneNumbers.computeIfAbsent(node.zone(), _ -> zoneNumbers.size());
            machine[i] = node.machine().isEmpty() ? i : firstOnMachine.merge(node.machine(), i, Math::min);
            draining[i] = node.lifecycle() == NodeState.Lifecycle.DRAINING;
            up[i] = node.liveness() == NodeState.Liveness.UP;
            // A node that is down normally counts as lost only after a grace period. A draining node that is down
            // counts as lost immediately, because it is leaving anyway.
            lost[i] = node.liveness() == NodeState.Liveness.DOWN
                    && (draining[i] || now - node.livenessSinceMillis() >= node.graceMillis(settings));
            active[i] = up[i] && node.lifecycle() == NodeState.Lifecycle.ACTIVE;
            hostable[i] = active[i]
                    && ShardStamps.hasPassed(
                            node.refusedMillis(),
                            now,
                            node.isDisposable()
                                    ? HandOverRule.RETRY_MILLIS
                                    : settings.cooldowns().failureMillis());
            doubtful[i] = !ShardStamps.hasPassed(
                    node.refusedMillis(),
                    now,
                    DOUBTFUL_COOLDOWNS * settings.cooldowns().failureMillis());
            freeBytes[i] = node.freeBytes();
            alive += active[i] ? 1 : 0;
            absent += !up[i] && !lost[i] ? 1 : 0;
        }
        zones = zoneNumbers.size();
        machines = (int) IntStream.of(machine).distinct().count();
        activeCount = alive;
        awaited = absent;
        anyDisposable = sorted.stream().anyMatch(NodeState::isDisposable);
        anyDeparting = IntStream.range(0, size).anyMatch(this::isDeparting);
        anyStopping = IntStream.range(0, size).anyMatch(node -> draining[node] && isDisposable(node));
        anyDoubtful = IntStream.range(0, size).anyMatch(node -> active[node] && doubtful[node]);
    }

    int indexOf(String name) {
        return byName.getOrDefault(name, UNKNOWN);
    }

    String name(int node) {
        return states[node].name();
    }

    NodeState state(int node) {
        return states[node];
    }

    /** Adds a cost to the node's total load. A negative cost reduces the load. */
    void carry(int node, double cost, double steadiness) {
        load[node] += cost;
        steadyLoad[node] += cost * steadiness;
    }

    /** Adds the cost of leading a shard to both {@link #leadLoad} and the node's total load. */
    void lead(int node, double cost, double steadiness) {
        carry(node, cost, steadiness);
        leadLoad[node] += cost;
        steadyLead[node] += cost * steadiness;
    }

    /** Returns whether the node is reachable. */
    boolean isUp(int node) {
        return node != UNKNOWN && up[node];
    }

    /** Returns whether the node's replicas are considered permanently lost. */
    boolean isLost(int node) {
        return node == UNKNOWN || lost[node];
    }

    boolean isDraining(int node) {
        return node != UNKNOWN && draining[node];
    }

    boolean isActive(int node) {
        return node != UNKNOWN && active[node];
    }

    boolean isDisposable(int node) {
        return node != UNKNOWN && states[node].isDisposable();
    }

    /** Returns whether the node is disposable, and is draining or lost. */
    boolean isDeparting(int node) {
        return isDisposable(node) && (draining[node] || lost[node]);
    }

    /**
     * Returns the reachable node with the highest value, or {@link #UNKNOWN} if no node is reachable. In a tie, the
     * lowest index wins.
     */
    int highest(double[] metric) {
        int highest = UNKNOWN;
        for (int i = 0; i < size; i++) {
            if (up[i] && (highest == UNKNOWN || metric[i] > metric[highest])) {
                highest = i;
            }
        }
        return highest;
    }

    /**
     * Returns the value that each active node would have if the metric were shared evenly among the active nodes.
     *
     * <p>The result is the sum of the metric over all nodes that are not permanently lost, divided by the number of
     * active nodes. The sum includes nodes that are draining or temporarily unreachable, because the active nodes will
     * eventually have to take over their work.
     */
    double meanOfAll(double[] metric) {
        double sum = 0;
        for (int i = 0; i < size; i++) {
            if (!lost[i]) {
                sum += metric[i];
            }
        }
        return activeCount == 0 ? 0 : sum / activeCount;
    }

    /**
     * Returns the mean of a metric that depends on leaderships. Slow nodes lead nothing and must not lower the mean.
     * Otherwise all other nodes would seem overloaded, and would exchange leaderships whenever their loads fluctuate.
     */
    double mean(double[] metric) {
        double mean = meanOfAll(metric);
        double unused = 0;
        int takers = activeCount;
        for (int i = 0; i < size && !slowNodes.isEmpty(); i++) {
            if (active[i] && isSlow(i) && metric[i] < mean) {
                unused += mean - metric[i];
                takers--;
            }
        }
        return takers == 0 ? mean : mean + unused / takers;
    }

    boolean isSlow(int node) {
        return slowNodes.contains(name(node));
    }
}
