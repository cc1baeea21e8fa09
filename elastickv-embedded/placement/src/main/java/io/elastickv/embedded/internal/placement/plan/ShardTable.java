package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.CatalogView;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.placement.plan.model.ShardLoad;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The data about all shards for one run of the planner, stored as one array per attribute. The arrays are ordered by
 * shard id. Where an attribute refers to a node, the value is the node's index in the {@link NodeTable}.
 */
final class ShardTable {

    final int size;
    /**
     * Whether a placement operation, such as moving a replica, is running or planned for the shard. The other arrays do
     * not reflect the effect of that operation.
     */
    final boolean[] busy;
    /** Whether a load report for the shard has been received. */
    final boolean[] hasLoadReport;
    /** The index of the leader's node, or {@link NodeTable#UNKNOWN}. */
    final int[] leader;
    /** The additional cost of leading the shard. */
    final double[] leadCost;
    /** The cost of each replica of the shard. */
    final double[] replicaCost;
    /** The factor that converts {@link #leadCost} and {@link #replicaCost} to their long-term averages. */
    final double[] steadiness;

    private final ShardState[] states;
    private final ShardLoad[] loads;
    private final int[] first;
    private final int[] replicaNode;
    private final int[] firstOfNode;
    private final int[] shardOfNode;
    private final Map<Integer, Integer> byId;

    ShardTable(CatalogView catalog, Loads given, NodeTable nodes) {
        List<ShardState> sorted = new ArrayList<>(catalog.shards());
        sorted.sort(Comparator.comparingInt(ShardState::id));
        PlanSettings.Costs costs = catalog.settings().costs();
        size = sorted.size();
        states = sorted.toArray(new ShardState[0]);
        loads = new ShardLoad[size];
        busy = new boolean[size];
        hasLoadReport = new boolean[size];
        leader = new int[size];
        leadCost = new double[size];
        replicaCost = new double[size];
        steadiness = new double[size];
        first = new int[size + 1];
        byId = new HashMap<>(size * 2);
        for (int s = 0; s < size; s++) {
            if (byId.put(states[s].id(), s) != null) {
                throw new IllegalArgumentException("two shards have the id " + states[s].id());
            }
            first[s + 1] = first[s] + states[s].replicas().size();
        }
        replicaNode = new int[first[size]];
        firstOfNode = new int[nodes.size + 1];
        for (int s = 0; s < size; s++) {
            ShardState state = states[s];
            String led = state.leader();
            leader[s] = led == null ? NodeTable.UNKNOWN : nodes.indexOf(led);
            hasLoadReport[s] = given.byShard().containsKey(state.id());
            ShardLoad load = given.of(state.id());
            loads[s] = load;
            steadiness[s] = load.steadiness();
            leadCost[s] = costs.lead(load);
            replicaCost[s] = costs.replica(load);
            int count = state.replicas().size();
            if (!state.relieved().isEmpty() && count > 0) {
                // The shard has a heavily read key whose reads are spread over all replicas, so the replicas share the
                // cost of the reads.
                double spread = leadCost[s] * load.readPart();
                replicaCost[s] += spread / count;
                leadCost[s] -= spread;
            }
            for (int i = 0; i < count; i++) {
                int node = nodes.indexOf(state.replicas().get(i).node());
                replicaNode[first[s] + i] = node;
                if (node != NodeTable.UNKNOWN) {
                    firstOfNode[node + 1]++;
                    nodes.replicas[node]++;
                    nodes.carry(node, replicaCost[s], steadiness[s]);
                }
            }
            if (leader[s] != NodeTable.UNKNOWN) {
                nodes.leaders[leader[s]]++;
                nodes.slotsLed[leader[s]] += state.slotCount();
                nodes.lead(leader[s], leadCost[s], steadiness[s]);
            }
        }
        for (int n = 0; n < nodes.size; n++) {
            firstOfNode[n + 1] += firstOfNode[n];
        }
        shardOfNode = new int[firstOfNode[nodes.size]];
        int[] next = Arrays.copyOf(firstOfNode, nodes.size);
        for (int s = 0; s < size; s++) {
            for (int i = first[s]; i < first[s + 1]; i++) {
                if (replicaNode[i] != NodeTable.UNKNOWN) {
                    shardOfNode[next[replicaNode[i]]++] = s;
                }
            }
        }
    }

    /** Returns the index of the shard with the given id, or -1 if there is no such shard. */
    int indexOf(int id) {
        return byId.getOrDefault(id, -1);
    }

    ShardState state(int shard) {
        return states[shard];
    }

    ShardLoad load(int shard) {
        return loads[shard];
    }

    int replicaCount(int shard) {
        return first[shard + 1] - first[shard];
    }

    /** Returns the node that holds the shard's replica {@code i}. */
    int node(int shard, int i) {
        return replicaNode[first[shard] + i];
    }

    ReplicaState replica(int shard, int i) {
        return states[shard].replicas().get(i);
    }

    /** Returns whether {@code node} has a replica of the shard. */
    boolean isOn(int shard, int node) {
        for (int i = first[shard]; i < first[shard + 1]; i++) {
            if (replicaNode[i] == node) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the CPU cost that the shard causes on {@code node}, and that the node saves if its replica moves away.
     */
    double costOn(int shard, int node) {
        return replicaCost[shard] + (leader[shard] == node ? leadCost[shard] : 0);
    }

    /** Returns the number of shards that have a replica on {@code node}. */
    int countOn(int node) {
        return firstOfNode[node + 1] - firstOfNode[node];
    }

    /** Returns the {@code i}-th shard among the shards that have a replica on {@code node}. */
    int on(int node, int i) {
        return shardOfNode[firstOfNode[node] + i];
    }

    boolean haveSameReplicas(int one, int other) {
        for (int i = 0; i < replicaCount(one); i++) {
            if (!isOn(other, node(one, i))) {
                return false;
            }
        }
        return replicaCount(one) == replicaCount(other);
    }
}
