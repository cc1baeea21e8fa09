package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.RunningOperation;

/**
 * Empties draining nodes without causing requests to fail. A drain has three stages:
 *
 * <ol>
 *   <li>The draining node hands the leadership of all its shards to other nodes. Leadership transfers are cheap, and
 *       they route the clients' requests away from the draining node.
 *   <li>The node's replicas move to other nodes. A replica moves only while its shard has a quorum.
 *   <li>The node is removed from the cluster and may shut down.
 * </ol>
 *
 * <p>If no other replica can lead a shard, the draining node keeps the leadership until its replica of that shard is
 * moved. Disposable nodes are left to {@link HandOverRule}.
 */
final class DrainRule extends PlanRule {

    DrainRule(PlanningPass planning) {
        super(Rule.DRAIN, planning);
    }

    void apply() {
        for (int n = 0; n < nodes.size; n++) {
            if (nodes.isDraining(n) && !nodes.isDisposable(n)) {
                drain(n);
            }
        }
    }

    private void drain(int node) {
        if (shards.countOn(node) == 0) {
            release(planning, Rule.DRAIN, node);
        } else if (nodes.isUp(node)) {
            int leading = transferLeaderships(node);
            if (leading > 0) {
                recordNotDone(
                        "node " + nodes.name(node),
                        "the draining node's replicas will move only after other nodes have taken over as"
                                + " leaders; the node still leads " + leading + " shards that must be handed over");
            } else {
                moveReplicas(node);
            }
        } else if (!nodes.isLost(node)) {
            recordNotDone("node " + nodes.name(node), "the node is draining, but does not answer at the moment");
        }
    }

    /**
     * Plans as many leadership transfers away from the draining node as possible. Returns the number of transfers that
     * remain to be done, including the transfers just planned. A shard is not counted if no other replica could lead
     * it, or if an operation on it has failed recently.
     */
    private int transferLeaderships(int node) {
        int left = 0;
        for (int i = 0; i < shards.countOn(node); i++) {
            int shard = shards.on(node, i);
            if (shards.leader[shard] != node) {
                continue;
            }
            int to = chooseNextLeader(planning, shard);
            if (to == NodeTable.UNKNOWN) {
                continue;
            }
            if (!planning.isFree(shard) && !shards.busy[shard]) {
                // An operation on this shard failed recently, so skip the shard instead of delaying the other shards.
                continue;
            }
            left++;
            if (planning.isFree(shard) && roomFor(shard)) {
                planTransfer(
                        shard,
                        to,
                        nodes.name(node) + " is draining, and " + nodes.name(to)
                                + " is the least loaded node that can lead the shard");
            }
        }
        return left;
    }

    /**
     * Returns the least loaded active node that can take over from the shard's leader, or {@link NodeTable#UNKNOWN}.
     */
    static int chooseNextLeader(PlanningPass planning, int shard) {
        ShardTable shards = planning.shards;
        int best = NodeTable.UNKNOWN;
        for (int i = 0; i < shards.replicaCount(shard); i++) {
            int other = shards.node(shard, i);
            if (other != shards.leader[shard]
                    && planning.isReadyVoter(shard, i)
                    && (best == NodeTable.UNKNOWN || weight(planning, other) < weight(planning, best))) {
                best = other;
            }
        }
        return best;
    }

    private static double weight(PlanningPass planning, int node) {
        if (planning.nodes.isSlow(node)) {
            return Double.POSITIVE_INFINITY;
        }
        return planning.loaded ? planning.nodes.load[node] : planning.nodes.leaders[node];
    }

    private void moveReplicas(int node) {
        for (int i = 0; i < shards.countOn(node); i++) {
            int shard = shards.on(node, i);
            if (!planning.isFree(shard)) {
                continue;
            }
            if (!planning.hasQuorum(shard)) {
                recordNotDone(shard, "the shard has no quorum, so its replica cannot be moved");
                continue;
            }
            if (isRefused(shard, targets.choose(shard, node))) {
                continue;
            }
            String to = nodes.name(targets.chosen());
            planMove(
                    shard,
                    node,
                    targets.chosen(),
                    nodes.name(node) + " is draining and has " + (int) nodes.replicas[node] + " replicas left; " + to
                            + " has the most room and fetches "
                            + Descriptions.bytes(shards.state(shard).sizeBytes()));
        }
    }

    /** Plans the removal of an empty draining node from the cluster, unless an operation still involves the node. */
    static void release(PlanningPass planning, Rule rule, int node) {
        String name = planning.nodes.name(node);
        for (RunningOperation running : planning.running) {
            if (running.operation().concerns(name)) {
                return;
            }
        }
        if (planning.budgets.refusesOperation() == null) {
            planning.add(rule, new Operation.ReleaseNode(name), name + " is draining and has no replica left");
        }
    }
}
