package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Margin;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node for a new replica. Zones with fewer replicas of the shard are preferred, and then nodes with less
 * load.
 */
final class Targets {

    private final PlanningPass planning;
    private final NodeTable nodes;
    private final ShardTable shards;
    private final double meanReplicas;
    private int chosen;

    Targets(PlanningPass planning) {
        this.planning = planning;
        this.nodes = planning.nodes;
        this.shards = planning.shards;
        this.meanReplicas = Math.max(1e-9, nodes.mean(nodes.replicas));
    }

    /**
     * Chooses a node for a new replica of the shard. On success, {@link #chosen()} returns the node.
     *
     * @param leaving the node whose replica will be removed, or {@link NodeTable#UNKNOWN}
     * @return the reason why no node can be chosen at the moment, or null on success
     */
    @Nullable
    String choose(int shard, int leaving) {
        long size = shards.state(shard).sizeBytes();
        String refusal = planning.budgets.refusesMove(size);
        if (refusal != null) {
            return refusal;
        }
        if (!planning.budgets.roomOutOf(shards.leader[shard])) {
            return "budget: the leader's node has reached its limit of outgoing snapshots";
        }
        int bestZone = Integer.MAX_VALUE;
        for (int n = 0; n < nodes.size; n++) {
            if (fits(shard, n, size)) {
                bestZone = Math.min(bestZone, inZone(shard, nodes.zone[n], leaving));
            }
        }
        if (bestZone == Integer.MAX_VALUE) {
            for (int n = 0; n < nodes.size; n++) {
                if (nodes.active[n] && !shards.isOn(shard, n) && !planning.memory.fits(shard, n, Margin.NONE)) {
                    return Plan.NotDone.NO_MEMORY + planning.memory.describeShortage(shard, n);
                }
            }
            return "no other node can take a replica: " + nodes.activeCount + " of " + nodes.size
                    + " nodes are active, and the replication factor is " + planning.settings.replicationFactor();
        }
        int best = -1;
        boolean doubtful = true;
        double least = Double.MAX_VALUE;
        for (int n = 0; n < nodes.size; n++) {
            if (planning.budgets.roomInto(n)
                    && fits(shard, n, size)
                    && inZone(shard, nodes.zone[n], leaving) == bestZone) {
                double fill = fill(n);
                if (best < 0 || (nodes.doubtful[n] == doubtful ? fill < least : doubtful)) {
                    doubtful = nodes.doubtful[n];
                    least = fill;
                    best = n;
                }
            }
        }
        if (best < 0) {
            return "budget: all nodes that could take a replica have reached their limit of incoming snapshots";
        }
        chosen = best;
        return null;
    }

    /** Returns the node from the last successful call of {@link #choose}. */
    int chosen() {
        return chosen;
    }

    /** Returns a score for how full a node is: {@code replicaCount / meanReplicaCount + load / meanLoad}. */
    double fill(int node) {
        double byCount = nodes.replicas[node] / meanReplicas;
        return planning.loaded ? byCount + nodes.load[node] / planning.meanLoad : byCount;
    }

    /** Returns whether the node is eligible for a replica of the shard. */
    boolean fits(int shard, int node, long size) {
        return nodes.hostable[node] && hasRoom(shard, node, size);
    }

    /** Returns whether the node has no replica of the shard yet, and has the disk space and the memory for one. */
    boolean hasRoom(int shard, int node, long size) {
        // The node needs free disk space of twice the shard's size. A new replica first fetches a snapshot from another
        // replica, then writes a checkpoint of its own, and only then deletes the snapshot.
        return nodes.freeBytes[node] / 2 >= size
                && !shards.isOn(shard, node)
                && planning.memory.fits(shard, node, Margin.NONE);
    }

    /**
     * Returns whether the node is eligible for a replica of the shard and would still have memory to spare for new
     * writes. Optional moves, such as those for balancing, require this spare memory.
     */
    boolean fitsAmply(int shard, int node, long size) {
        return fits(shard, node, size) && planning.memory.fitsAmply(shard, node);
    }

    /** Returns whether an optional move may take a voter of the shard to the node. */
    boolean mayTakeOver(int shard, int node, long size) {
        return fitsAmply(shard, node, size) && planning.votes.mayReplaceVoter(shard, node);
    }

    /**
     * Returns the number of the shard's replicas in a zone. Does not count replicas on lost nodes or on the node
     * {@code leaving}.
     */
    int inZone(int shard, int zone, int leaving) {
        int count = 0;
        for (int i = 0; i < shards.replicaCount(shard); i++) {
            int node = shards.node(shard, i);
            if (node != leaving && node != NodeTable.UNKNOWN && !nodes.isLost(node) && nodes.zone[node] == zone) {
                count++;
            }
        }
        return count;
    }

    /** Returns whether a replica can move between the two nodes without making the spread over zones less even. */
    boolean keepsZones(int shard, int from, int to) {
        return nodes.zone[from] == nodes.zone[to]
                || inZone(shard, nodes.zone[to], from) <= inZone(shard, nodes.zone[from], from);
    }
}
