package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Margin;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node for a new replica. The spread over {@link Domains} comes first. New disposable nodes are preferred
 * next, because a rollout is about to stop the others. The load decides among the remaining nodes.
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
        this.meanReplicas = Math.max(1e-9, nodes.meanOfAll(nodes.replicas));
    }

    /**
     * Chooses a node for a new replica of the shard. On success, {@link #chosen()} returns the node.
     *
     * @param leaving the node whose replica will be removed, or {@link NodeTable#UNKNOWN}
     * @return the reason why no node can be chosen at the moment, or null on success
     */
    @Nullable
    Obstacle choose(int shard, int leaving) {
        return choose(shard, leaving, node -> true);
    }

    /** Like {@link #choose(int, int)}, among the allowed nodes. */
    @Nullable
    Obstacle choose(int shard, int leaving, IntPredicate allowed) {
        String refusal = planning.budgets.refusesMove(shards.state(shard).sizeBytes());
        return refusal != null ? new Obstacle(refusal) : chooseAmong(shard, leaving, allowed);
    }

    /** Chooses a node for a shard whose replicas all stop. That copy waits for no better node and no other move. */
    @Nullable
    Obstacle chooseFirst(int shard) {
        String refusal = planning.budgets.refusesOperation();
        return refusal != null
                ? new Obstacle(refusal)
                : chooseAmong(shard, NodeTable.UNKNOWN, planning.budgets::roomInto);
    }

    private @Nullable Obstacle chooseAmong(int shard, int leaving, IntPredicate allowed) {
        long size = shards.state(shard).sizeBytes();
        if (!planning.budgets.roomOutOf(shards.leader[shard])) {
            return new Obstacle("budget: the leader's node has reached its limit of outgoing snapshots");
        }
        List<Integer> neighbors =
                avoidsStoppingVoters(shard) ? planning.votes.voters(shard) : planning.votes.learners(shard);
        long bestRank = Long.MAX_VALUE;
        boolean anyFits = false;
        for (int n = 0; n < nodes.size; n++) {
            if (fits(shard, n, size)) {
                anyFits = true;
                bestRank = allowed.test(n) ? Math.min(bestRank, rank(shard, n, leaving, neighbors)) : bestRank;
            }
        }
        if (!anyFits) {
            for (int n = 0; n < nodes.size; n++) {
                if (nodes.active[n] && !shards.isOn(shard, n) && !planning.memory.fits(shard, n, Margin.NONE)) {
                    return Obstacle.noMemory(planning.memory.describeShortage(shard, n));
                }
            }
            return new Obstacle("no other node can take a replica: " + nodes.activeCount + " of " + nodes.size
                    + " nodes are active, and the replication factor is " + planning.settings.replicationFactor());
        }
        int best = -1;
        boolean doubtful = true;
        double least = Double.MAX_VALUE;
        for (int n = 0; n < nodes.size; n++) {
            if (planning.budgets.roomInto(n)
                    && fits(shard, n, size)
                    && allowed.test(n)
                    && rank(shard, n, leaving, neighbors) == bestRank) {
                double fill = fill(n);
                if (best < 0 || (nodes.doubtful[n] == doubtful ? fill < least : doubtful)) {
                    doubtful = nodes.doubtful[n];
                    least = fill;
                    best = n;
                }
            }
        }
        if (best < 0) {
            return new Obstacle(
                    "budget: all nodes that could take a replica have reached their limit of incoming snapshots");
        }
        chosen = best;
        return null;
    }

    /** Only three voters can avoid exposure by shrinking before they grow. */
    private boolean avoidsStoppingVoters(int shard) {
        return nodes.anyStopping && planning.voters(shard) != 3;
    }

    /** Combines the criteria for which a copy waits until the node has budget. A lower rank is better. */
    private long rank(int shard, int node, int leaving, List<Integer> neighbors) {
        return 2 * crowding(shard, node, leaving, neighbors)
                + (planning.votes.isOnProbation(node) && !nodes.doubtful[node] ? 0 : 1);
    }

    private long crowding(int shard, int node, int leaving, List<Integer> neighbors) {
        return ((long) planning.domains.crowding(shard, node, leaving) << 32)
                + planning.domains.crowding(node, neighbors);
    }

    /** Returns whether a new replica on some other node would spread the voters better than the learner does. */
    boolean hasBetterThan(int shard, int learner) {
        long size = shards.state(shard).sizeBytes();
        List<Integer> neighbors = avoidsStoppingVoters(shard) ? planning.votes.voters(shard) : List.of();
        long score = crowding(shard, learner, NodeTable.UNKNOWN, neighbors);
        return IntStream.range(0, nodes.size)
                .anyMatch(node -> !nodes.doubtful[node]
                        && fits(shard, node, size)
                        && crowding(shard, node, NodeTable.UNKNOWN, neighbors) < score);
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
}
