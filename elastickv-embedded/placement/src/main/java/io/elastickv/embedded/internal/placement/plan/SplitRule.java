package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;

/**
 * Splits shards for two reasons: because a shard is too large, or to even out the work that the nodes do as leaders.
 * Splits that take load off an overloaded node are planned by {@link SpreadRule} instead.
 *
 * <p>If each node leads only a few shards, moving whole shards cannot give the nodes equal loads. In that case, this
 * rule splits off a part of one shard and lets a less loaded node lead the new shard. The split waits until no other
 * placement operation is running or planned. By default, the split also waits until some node is saturated or leads no
 * shard; see {@link Shortage#justifiesSplits}.
 *
 * <p>If a node has run out of CPU capacity, this rule does not split the node's shards to even out the leaders' work.
 * Only the total load matters on such a node. A split would raise that load, because more shards mean smaller, less
 * efficient request batches.
 */
final class SplitRule extends PlanRule {

    /**
     * Decides between splitting a shard and transferring its leadership. To even out two nodes, some fraction of the
     * work of leading the shard has to move. If that fraction is below this threshold, the fraction is split off as a
     * new shard. Otherwise, {@link LeaderBalance} transfers the leadership of the whole shard.
     *
     * <p>For example, suppose that leading shards puts a load of 100 on node A and 40 on node B. To even out the nodes,
     * a load of 30 has to move. If A leads a shard with a load of 60, half of that shard is split off for B to lead. If
     * the shard's load is only 36, more than 75 % of it would have to move, so B takes over the leadership of the whole
     * shard.
     */
    private static final double LEAST_FOR_TRANSFER = 0.75;
    /**
     * The minimum fraction of the cluster's load that must be leader-only work before the planner splits shards to
     * distribute that work evenly. If most of the load is work that followers do too, such a split gains too little.
     * For example, if the load is mostly reads of a hot key that all replicas serve, it hardly matters which node
     * leads.
     */
    private static final double LEAST_LED = 0.25;

    private final HotKeyRule hotKeys;
    private final PlanSettings.Splitting settings;
    private final PlanSettings.Balance balance;

    SplitRule(PlanningPass planning, HotKeyRule hotKeys) {
        super(Rule.SPLIT, planning);
        this.hotKeys = hotKeys;
        this.settings = planning.settings.splitting();
        this.balance = planning.settings.balance();
    }

    void apply() {
        for (int s = 0; s < shards.size; s++) {
            if (shards.state(s).sizeBytes() > settings.maxBytes() && planning.isFree(s) && planning.isHealthy(s)) {
                splitForSize(s);
            }
        }
        if (planning.loaded && planning.isQuiet() && planning.shortage.justifiesSplits()) {
            splitForEvenness();
        }
    }

    /**
     * Returns whether the shard's replica {@code i} could lead a new shard that is split off. The replica must be able
     * to lead, and its node must have spare capacity.
     */
    private boolean couldRelieve(int shard, int i) {
        return planning.couldLead(shard, i) && planning.shortage.leavesRoomOn(shards.node(shard, i));
    }

    /**
     * Splits one shard to even out the work that the nodes do as leaders. The method finds the node with the most
     * leader work, and splits a shard that this node leads. Another node with a replica of that shard then leads the
     * new shard. The new shard is sized to carry half of the difference between the two nodes' loads.
     */
    private void splitForEvenness() {
        double mean = nodes.mean(nodes.steadyLead);
        int high = nodes.highest(nodes.steadyLead);
        if (high == NodeTable.UNKNOWN
                || !planning.shortage.isOn(high)
                || planning.shortage.isSaturated(high)
                || planning.spreading.involves(high)
                || mean < LEAST_LED * nodes.mean(nodes.steadyLoad)
                || nodes.steadyLead[high] <= balance.stop() * mean
                || nodes.leadLoad[high] <= balance.stop() * nodes.mean(nodes.leadLoad)) {
            return;
        }
        int best = -1;
        int to = NodeTable.UNKNOWN;
        double most = balance.gain() * mean;
        for (int i = 0; i < shards.countOn(high); i++) {
            int shard = shards.on(high, i);
            if (shards.leader[shard] != high) {
                continue;
            }
            double cost = shards.leadCost[shard] * shards.steadiness[shard];
            for (int r = 0; r < shards.replicaCount(shard); r++) {
                int other = shards.node(shard, r);
                if (other == high || !couldRelieve(shard, r)) {
                    continue;
                }
                double half = Math.min(
                                nodes.steadyLead[high] - nodes.steadyLead[other],
                                nodes.leadLoad[high] - nodes.leadLoad[other])
                        / 2;
                if (cost >= most
                        && half >= cost * LEAST_FOR_TRANSFER
                        && planning.keepsTotalLoadBalanced(shards.leadCost[shard], high, other)) {
                    // No split is needed, because the leadership of the whole shard can move to the other node instead.
                    // That transfer only has to wait for the shard's cooldown, the pause after an earlier operation.
                    return;
                }
                if (half > most
                        && cost > half
                        && cost >= settings.minShare() * mean
                        && planning.keepsTotalLoadBalanced(half, high, other)
                        && isDivisible(shard)) {
                    most = half;
                    best = shard;
                    to = other;
                }
            }
        }
        if (best >= 0) {
            SplitPoint point = SplitPoint.tail(
                    shards.state(best).slots(),
                    shards.load(best).slots(),
                    most / (shards.leadCost[best] * shards.steadiness[best]));
            if (point != null) {
                String why = nodes.name(high) + " carries " + Descriptions.share(nodes.steadyLead[high] / mean)
                        + " times the mean load that nodes serve as leaders, " + nodes.name(to) + " carries "
                        + Descriptions.share(nodes.steadyLead[to] / mean)
                        + " times the mean, and transferring a whole shard would not improve the balance; a split"
                        + " gives the new shard "
                        + Descriptions.percent(point.part()) + " of the shard's load";
                split(Rule.LEADER_BALANCE, best, point, to, why);
            }
        }
    }

    private boolean isDivisible(int shard) {
        ShardState state = shards.state(shard);
        return planning.isFree(shard)
                && planning.hasCooled(shard)
                && planning.hasPassed(
                        state.stamps().splitMillis(),
                        planning.settings.cooldowns().moveMillis())
                && planning.isHealthy(shard)
                && state.slotCount() > 1
                && state.relieved().isEmpty()
                && hotKeys.dominant(shard) == null
                && shards.load(shard).opsPerSecond() >= settings.minOpsPerSecond();
    }

    private void splitForSize(int shard) {
        SplitPoint point = SplitPoint.byLoad(
                shards.state(shard).slots(), shards.load(shard).slots(), settings.imbalance());
        if (point == null || point.isolated() >= 0) {
            point = SplitPoint.inTheMiddle(shards.state(shard).slots());
        }
        if (point == null) {
            recordNotDone(shard, "the shard is too large, but has a single slot and cannot be split");
            return;
        }
        split(
                Rule.SPLIT,
                shard,
                point,
                chooseChildLeader(shard, point.part()),
                "the shard holds " + Descriptions.bytes(shards.state(shard).sizeBytes()) + ", more than "
                        + Descriptions.bytes(settings.maxBytes()));
    }

    private void split(Rule rule, int shard, SplitPoint point, int to, String why) {
        if (!planning.roomFor(rule, shard)) {
            return;
        }
        planning.add(
                rule,
                new Operation.SplitShard(
                        shards.state(shard).id(),
                        shards.state(shard).epoch(),
                        point.childSlots(),
                        to == NodeTable.UNKNOWN ? null : nodes.name(to)),
                why + (to == NodeTable.UNKNOWN ? "" : "; " + nodes.name(to) + " will lead the new shard"));
    }

    /**
     * Returns the node that should lead the new shard after a split, or {@link NodeTable#UNKNOWN} if no node qualifies.
     * The result is the least loaded node with a follower of the original shard.
     *
     * <p>A node does not qualify if leading the new shard would make it busier than the current leader's node is now.
     */
    private int chooseChildLeader(int shard, double part) {
        int leader = shards.leader[shard];
        int best = NodeTable.UNKNOWN;
        for (int i = 0; i < shards.replicaCount(shard); i++) {
            int other = shards.node(shard, i);
            if (other != leader
                    && planning.couldLead(shard, i)
                    && nodes.load[other] + shards.leadCost[shard] * part <= nodes.load[leader]
                    && (best == NodeTable.UNKNOWN || nodes.load[other] < nodes.load[best])) {
                best = other;
            }
        }
        return best;
    }
}
