package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Evens out the number of replicas per node, as far as that is possible without unbalancing the load. This planner rule
 * prefers to move small replicas with little load. The rule skips nodes that are currently involved in spreading the
 * load of an overloaded node.
 *
 * <p>The rule moves a replica only if all replicas of the shard are healthy, and only if the shard stays as evenly
 * spread over the zones and machines as before. Each move lowers the maximum of the two nodes' replica counts, so
 * replicas cannot move in a cycle.
 */
final class ReplicaBalance extends PlanRule {

    /**
     * The fixed cost of moving a replica, expressed as a number of bytes that is added to the shard's size. The cost
     * stands for taking a snapshot and making two Raft configuration changes.
     */
    private static final double BASE_BYTES = 64 << 20;

    /**
     * How long after the latest load-balancing operation the planner spares busy nodes the work of evening out replica
     * counts. Moving a replica costs CPU time on two nodes: the shard's leader and the receiving node. During this
     * period, a move is postponed if either node has no spare CPU capacity. See {@link #mustWait} for the exception.
     */
    private static final long POSTPONED_MILLIS = 600_000;

    private final PlanSettings.Balance balance;
    private final double[] count;
    private final double mean;

    private List<Integer> ascending = new ArrayList<>();
    private int bestShard;
    private int bestTo;
    private double bestScore;

    ReplicaBalance(PlanningPass planning) {
        super(Rule.COUNT_BALANCE, planning);
        this.balance = planning.settings.balance();
        this.count = nodes.replicas;
        this.mean = nodes.meanOfAll(count);
    }

    void apply() {
        if (nodes.activeCount < 2) {
            return;
        }
        if (planning.awaitsNodes()) {
            planning.recordNotDone(
                    Rule.LOAD_BALANCE,
                    "the replicas",
                    "balancing is paused because some nodes do not answer and may come back");
            return;
        }
        if (planning.awaitsHandOvers() || planning.expectsStops) {
            recordNotDone("the number of replicas", "balancing is paused while disposable nodes are being replaced");
            return;
        }
        if (awaitsSpreading()) {
            recordNotDone(
                    "the number of replicas",
                    "balancing the number of replicas is postponed until the load of a saturated node has been"
                            + " spread to other nodes");
            return;
        }
        double high = mean + tolerated(balance.start() * mean - mean);
        double low = mean - tolerated(mean - mean / balance.start());
        sort();
        List<Integer> order = List.copyOf(ascending);
        for (int i = order.size() - 1; i >= 0 && hasRoom(); i--) {
            if (count[order.get(i)] > high) {
                relieve(order.get(i));
            }
        }
        for (int i = 0; i < order.size() && hasRoom(); i++) {
            if (nodes.hostable[order.get(i)] && count[order.get(i)] < low) {
                fill(order.get(i));
            }
        }
    }

    /**
     * Returns how far a node's replica count may deviate from the mean without triggering a move.
     *
     * <p>A node may always be one replica above or below the mean replica count. The balancing threshold alone allows a
     * deviation of {@code difference} replicas, which can be less than one. This method therefore adds 1 to a
     * {@code difference} of up to 1. For example, 0.3 becomes 1.3.
     *
     * <p>This method never raises the tolerated deviation above 2 replicas: 1.5 becomes 2, and 3 stays 3. With a larger
     * tolerance, a node without any replicas could count as balanced, and would never receive one.
     */
    private static double tolerated(double difference) {
        return Math.max(difference, Math.min(difference + 1, 2));
    }

    /**
     * Returns whether evening out the replica counts must wait, because relieving a node that has run out of CPU comes
     * first. The planner relieves such a node only once the load measurements are stable. A replica move that started
     * in the meantime would tie up nodes that are needed for the relief.
     *
     * <p>Replica moves do not wait for stable load measurements if a node that may receive replicas has none at all.
     * Under a bursty load, the measurements may never become stable, and that node would stay empty.
     */
    private boolean awaitsSpreading() {
        boolean saturated = false;
        for (int n = 0; n < nodes.size; n++) {
            if (nodes.hostable[n] && count[n] == 0) {
                return false;
            }
            saturated |= nodes.isUp(n) && planning.shortage.isSaturated(n);
        }
        return saturated && planning.loaded && !planning.shortage.isNowhere() && UnsettledLoads.exist(planning);
    }

    private boolean hasRoom() {
        String refusal = planning.budgets.refusesMove(0);
        if (refusal != null) {
            recordNotDone("the number of replicas", refusal);
        }
        return refusal == null;
    }

    private void relieve(int from) {
        int planned = 0;
        while (count[from] > mean + 0.5 && planning.budgets.refusesMove(0) == null) {
            bestScore = 0;
            for (int i = 0; i < shards.countOn(from); i++) {
                if (isMovable(shards.on(from, i), from)) {
                    considerAllTargets(shards.on(from, i), from);
                }
            }
            if (bestScore <= 0) {
                break;
            }
            move(from);
            planned++;
        }
        if (planned == 0) {
            recordNotDone(
                    "node " + nodes.name(from),
                    "the node is above the mean, but no move would make a clear difference");
        }
    }

    /** Considers the node with the fewest replicas among the nodes that can take the replica. */
    private void considerAllTargets(int shard, int from) {
        for (int to : ascending) {
            if (count[to] >= mean) {
                return;
            }
            if (isPossible(shard, from, to)) {
                consider(shard, from, to);
                return;
            }
        }
    }

    private void fill(int to) {
        double until = mean - 0.5;
        boolean moved = true;
        while (moved && count[to] < until && planning.budgets.refusesMove(0) == null && planning.budgets.roomInto(to)) {
            moved = false;
            for (int k = ascending.size() - 1; k >= 0 && !moved && count[ascending.get(k)] - 1 >= until; k--) {
                int from = ascending.get(k);
                bestScore = 0;
                for (int i = 0; i < shards.countOn(from); i++) {
                    int shard = shards.on(from, i);
                    if (isMovable(shard, from) && isPossible(shard, from, to)) {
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

    private boolean isMovable(int shard, int from) {
        return planning.isFree(shard)
                && planning.hasCooled(shard)
                && planning.isHealthy(shard)
                && shards.replicaCount(shard) >= planning.settings.replicationFactor()
                // Moving the leader's replica disturbs the shard's clients. Evening out the number of replicas per node
                // does not justify that.
                && (shards.leader[shard] != from || shards.replicaCount(shard) == 1)
                && planning.budgets.roomOutOf(shards.leader[shard])
                && planning.budgets.refusesMove(shards.state(shard).sizeBytes()) == null;
    }

    private boolean isPossible(int shard, int from, int to) {
        return count[to] + 1 < count[from]
                && !planning.spreading.isDisturbedBy(shard, to)
                && !mustWait(shard, to)
                && targets.mayTakeOver(shard, to, shards.state(shard).sizeBytes())
                && planning.budgets.roomInto(to)
                && domains.keepsSpread(shard, from, to)
                && (!planning.loaded || sparesLoad(shard, from, to));
    }

    /**
     * Returns whether a replica move must be postponed. A move is postponed if the planner has recently rebalanced
     * load, and the target node or the shard's leader has no CPU time to spare.
     *
     * <p>A replica move is never postponed if its target has very few replicas and very little load, as a new node
     * does.
     */
    private boolean mustWait(int shard, int to) {
        Shortage shortage = planning.shortage;
        return planning.loaded
                && !planning.hasPassed(planning.spreading.lastMillis(), POSTPONED_MILLIS)
                && (shortage.isSaturated(to) || shortage.isSaturated(shards.leader[shard]))
                && (count[to] >= mean / 2 || nodes.load[to] >= planning.meanLoad / 2);
    }

    /**
     * Returns whether the nodes' loads would be acceptable after a replica move. Normally, the source node and the
     * target node must both stay close to the mean load. If no node needs to shed load (see {@link Shortage}), the
     * check is simpler: the target node must not exceed the mean load.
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
        double score = (count[from] - count[to] - 1)
                / (shards.state(shard).sizeBytes() + BASE_BYTES)
                / (1 + (planning.loaded ? shards.costOn(shard, from) / planning.meanLoad : 0));
        if (score > bestScore) {
            bestScore = score;
            bestShard = shard;
            bestTo = to;
        }
    }

    private void move(int from) {
        ShardState state = shards.state(bestShard);
        planMove(
                bestShard,
                from,
                bestTo,
                nodes.name(from) + " has " + Descriptions.count(count[from]) + " replicas, " + nodes.name(bestTo)
                        + " has " + Descriptions.count(count[bestTo]) + ", and the mean is " + Descriptions.share(mean)
                        + "; moving this replica copies " + Descriptions.bytes(state.sizeBytes()));
        sort();
    }

    /**
     * Sorts the active nodes by their number of replicas, fewest first. Draining nodes are left out, because
     * {@link DrainRule} takes care of their replicas.
     */
    private void sort() {
        List<Integer> order = new ArrayList<>();
        for (int n = 0; n < nodes.size; n++) {
            if (nodes.active[n]) {
                order.add(n);
            }
        }
        order.sort(Comparator.<Integer>comparingDouble(n -> count[n]).thenComparing(n -> n));
        ascending = order;
    }
}
