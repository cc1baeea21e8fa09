package io.elastickv.embedded.internal.placement.plan;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Moves replicas from nodes with too much load or too many replicas to other nodes. This planner rule first balances
 * the load. It then balances the number of replicas, preferring to move replicas that have almost no load.
 *
 * <p>Moving data is expensive, so a replica is moved to balance the load only if both the short-term and the long-term
 * average load show the imbalance. Among the moves that reduce the imbalance, this class chooses the one with the
 * largest reduction per byte copied.
 *
 * <p>A move never spreads a shard's replicas less evenly over the zones. A replica is moved only if all replicas of its
 * shard are healthy.
 *
 * <p>As in {@link LeaderBalance}, a move must clearly lower the higher load (or replica count) of the two nodes
 * involved. Replicas therefore cannot move in a cycle while the load is constant.
 */
final class ReplicaBalance {

    /**
     * The fixed cost of moving a replica, expressed as a number of bytes that is added to the shard's size. The cost
     * stands for taking a snapshot and making two Raft configuration changes.
     */
    private static final double BASE_BYTES = 64 << 20;

    /**
     * Balancing pauses if the number of temporarily unreachable nodes exceeds the number of active nodes divided by
     * this value. Unreachable nodes distort the mean load and the mean number of replicas.
     */
    private static final int ABSENT_PART = 50;

    private final PlanningPass planning;
    private final NodeTable nodes;
    private final ShardTable shards;
    private final Targets targets;
    private final PlanSettings.Balance balance;
    private final boolean byLoad;
    private final Rule rule;
    private final double[] metric;
    private final double mean;
    private final double gain;

    private List<Integer> ascending = new ArrayList<>();
    private int bestShard;
    private int bestTo;
    private double bestScore;
    /** The cost below which a replica is not worth a move. */
    private double least;

    private ReplicaBalance(PlanningPass planning, Targets targets, boolean byLoad) {
        this.planning = planning;
        this.nodes = planning.nodes;
        this.shards = planning.shards;
        this.targets = targets;
        this.balance = planning.settings.balance();
        this.byLoad = byLoad;
        this.rule = byLoad ? Rule.LOAD_BALANCE : Rule.COUNT_BALANCE;
        this.metric = byLoad ? nodes.steadyLoad : nodes.replicas;
        this.mean = nodes.mean(metric);
        this.gain = byLoad ? balance.gain() * mean : 0.5;
    }

    static void apply(PlanningPass planning, Targets targets) {
        if (planning.nodes.activeCount < 2) {
            return;
        }
        if (planning.nodes.awaited * ABSENT_PART > planning.nodes.activeCount) {
            planning.recordNotDone(
                    Rule.LOAD_BALANCE,
                    "the replicas",
                    "balancing is paused because some nodes do not answer and may come back");
            return;
        }
        if (planning.loaded && !planning.shortage.isNowhere()) {
            new ReplicaBalance(planning, targets, true).even();
        }
        new ReplicaBalance(planning, targets, false).even();
    }

    private void even() {
        double start = mean + tolerated(balance.start() * mean - mean);
        double low = mean - tolerated(mean - mean / balance.start());
        double stop = byLoad ? balance.stop() * mean : mean + 0.5;
        double filled = byLoad ? mean / balance.stop() : mean - 0.5;
        sort();
        List<Integer> order = List.copyOf(ascending);
        for (int i = order.size() - 1; i >= 0 && hasRoom(); i--) {
            int node = order.get(i);
            if (nodes.isUp(node) && metric[node] > start && agrees(node, true)) {
                relieve(node, stop);
            }
        }
        for (int node : order) {
            if (!hasRoom()) {
                return;
            }
            if (nodes.hostable[node] && metric[node] < low && takes(node) && agrees(node, false)) {
                fill(node, filled);
            }
        }
    }

    private boolean takes(int node) {
        return !byLoad || planning.shortage.leavesRoomOn(node);
    }

    /**
     * Returns how far a node may deviate from the mean without triggering a move. If this instance balances load, the
     * result is {@code difference}, the deviation that the settings allow.
     *
     * <p>When replica counts are balanced, a small {@code difference} (below 2) is raised by 1, but to no more than 2.
     * Adding 1 ensures that a node may always have one replica more or less than the mean. Without the cap of 2, even a
     * node with no replicas could be within the tolerance and receive none.
     */
    private double tolerated(double difference) {
        return byLoad ? difference : Math.max(difference, Math.min(difference + 1, 2));
    }

    /**
     * Returns whether the node's short-term load is also too high (or too low, if {@code high} is false), like its
     * long-term load. This check ensures that data moves only for a lasting imbalance.
     */
    private boolean agrees(int node, boolean high) {
        if (!byLoad) {
            return true;
        }
        return high
                ? nodes.load[node] > balance.start() * planning.meanLoad
                : nodes.load[node] < planning.meanLoad / balance.start() && !isReturning(node);
    }

    /**
     * Returns whether the node has just become reachable again and still has its replicas. Such a node has a low load
     * only because other nodes now lead its shards. It should get those leaderships back before it is given more
     * replicas.
     */
    private boolean isReturning(int node) {
        return planning.now - nodes.state(node).livenessSinceMillis()
                        < planning.settings.cooldowns().moveMillis()
                && nodes.replicas[node] > nodes.mean(nodes.replicas) / 2;
    }

    private boolean hasRoom() {
        String refusal = planning.budgets.refusesMove(0);
        if (refusal != null) {
            planning.recordNotDone(rule, "the " + (byLoad ? "load" : "number") + " of replicas", refusal);
        }
        return refusal == null;
    }

    private void relieve(int from, double until) {
        int planned = 0;
        least = nodes.replicas[from] > 0 ? metric[from] / nodes.replicas[from] / 4 : 0;
        while (metric[from] > until && planning.budgets.refusesMove(0) == null) {
            bestScore = 0;
            for (int i = 0; i < shards.countOn(from); i++) {
                int shard = shards.on(from, i);
                if (cost(shard, from) > 0 && cost(shard, from) >= least && isMovable(shard, from)) {
                    considerAllTargets(shard, from);
                }
            }
            if (bestScore <= 0) {
                break;
            }
            move(from);
            planned++;
        }
        if (planned == 0) {
            planning.recordNotDone(
                    rule,
                    "node " + nodes.name(from),
                    "the node is above the mean, but no move would make a clear difference");
        }
    }

    /**
     * Finds the best node that can take the replica, and records that move if it is better than the best move so far.
     * Nodes are tried from the lowest load or replica count upwards, so the first node that can take the replica is the
     * best.
     */
    private void considerAllTargets(int shard, int from) {
        for (int to : ascending) {
            if (metric[to] >= mean || metric[to] + cost(shard, from) > metric[from] - gain) {
                return;
            }
            if (helps(shard, from, to) && isPossible(shard, from, to)) {
                consider(shard, from, to);
                return;
            }
        }
    }

    private void fill(int to, double until) {
        boolean moved = true;
        while (moved
                && metric[to] < until
                && planning.budgets.refusesMove(0) == null
                && planning.budgets.roomInto(to)) {
            moved = false;
            for (int k = ascending.size() - 1; k >= 0 && !moved; k--) {
                int from = ascending.get(k);
                if (metric[from] <= mean) {
                    break;
                }
                bestScore = 0;
                least = nodes.replicas[from] > 0 ? metric[from] / nodes.replicas[from] / 4 : 0;
                for (int i = 0; i < shards.countOn(from); i++) {
                    int shard = shards.on(from, i);
                    double cost = cost(shard, from);
                    if (cost > 0
                            && cost >= least
                            && metric[from] - cost >= until
                            && isMovable(shard, from)
                            && helps(shard, from, to)
                            && isPossible(shard, from, to)) {
                        consider(shard, from, to);
                    }
                }
                if (bestScore > 0) {
                    move(from);
                    moved = true;
                }
            }
        }
    }

    private double cost(int shard, int from) {
        return byLoad ? shards.costOn(shard, from) * shards.steadiness[shard] : 1;
    }

    private boolean isMovable(int shard, int from) {
        return planning.isFree(shard)
                && planning.hasCooled(shard)
                && planning.isHealthy(shard)
                && shards.replicaCount(shard) >= planning.settings.replicationFactor()
                // Moving the leader's replica disturbs the shard's clients. Evening out the number of replicas per node
                // does not justify that.
                && (byLoad || shards.leader[shard] != from || shards.replicaCount(shard) == 1)
                && planning.budgets.roomOutOf(shards.leader[shard])
                && planning.budgets.refusesMove(shards.state(shard).sizeBytes()) == null;
    }

    private boolean helps(int shard, int from, int to) {
        return takes(to)
                && metric[to] + cost(shard, from) <= metric[from] - gain
                && (!byLoad || nodes.load[to] + shards.costOn(shard, from) < nodes.load[from]);
    }

    private boolean isPossible(int shard, int from, int to) {
        return targets.fitsAmply(shard, to, shards.state(shard).sizeBytes())
                && planning.budgets.roomInto(to)
                && targets.keepsZones(shard, from, to)
                && (byLoad || !planning.loaded || sparesLoad(shard, from, to));
    }

    /**
     * Returns whether a move that is meant to balance the replica counts leaves the nodes' loads acceptable. Normally,
     * the loads of both the source node and the target node must stay close to the mean load. If {@link Shortage} finds
     * that no node needs to shed load, the only condition is that the target's load stays at or below the mean.
     */
    private boolean sparesLoad(int shard, int from, int to) {
        double cost = shards.costOn(shard, from);
        if (planning.shortage.isNowhere()) {
            return planning.bears(to, cost);
        }
        return nodes.load[to] + cost <= balance.stop() * planning.meanLoad
                && (nodes.load[from] - cost >= planning.meanLoad / balance.stop() || cost < 0.005 * planning.meanLoad);
    }

    private void consider(int shard, int from, int to) {
        double cost = cost(shard, from);
        double score =
                cost * (metric[from] - metric[to] - cost) / (shards.state(shard).sizeBytes() + BASE_BYTES);
        if (!byLoad) {
            // Prefer replicas with little load.
            score /= 1 + (planning.loaded ? shards.costOn(shard, from) / planning.meanLoad : 0);
        }
        if (score > bestScore) {
            bestScore = score;
            bestShard = shard;
            bestTo = to;
        }
    }

    private void move(int from) {
        int shard = bestShard;
        ShardState state = shards.state(shard);
        String moving = "the move copies " + Descriptions.bytes(state.sizeBytes());
        String figures = byLoad
                ? nodes.name(from) + " carries " + Descriptions.share(metric[from] / mean) + " times the mean load and "
                        + nodes.name(bestTo) + " carries " + Descriptions.share(metric[bestTo] / mean) + "; " + moving
                        + " and shifts " + Descriptions.share(cost(shard, from) / mean)
                        + (shards.leader[shard] == from ? ", including the leadership" : "")
                : nodes.name(from) + " has " + Descriptions.count(metric[from]) + " replicas, " + nodes.name(bestTo)
                        + " has " + Descriptions.count(metric[bestTo]) + ", and the mean is " + Descriptions.share(mean)
                        + "; "
                        + moving;
        planning.add(
                rule,
                new Operation.MoveReplica(state.id(), state.epoch(), nodes.name(from), nodes.name(bestTo)),
                figures);
        sort();
    }

    /**
     * Sorts the active nodes in ascending order of the quantity being balanced, which is load or replica count.
     * Draining nodes are omitted, because {@link DrainRule} moves all replicas off them.
     */
    private void sort() {
        List<Integer> order = new ArrayList<>();
        for (int n = 0; n < nodes.size; n++) {
            if (nodes.active[n]) {
                order.add(n);
            }
        }
        order.sort(Comparator.<Integer>comparingDouble(n -> metric[n]).thenComparing(n -> n));
        ascending = order;
    }
}
