package io.elastickv.embedded.internal.placement.plan;

/**
 * Splits shards that are too large, and splits shards to even out how much each node leads. The splits that relieve an
 * overloaded node belong to {@link SpreadRule}.
 *
 * <p>If each node leads only a few shards, distributing whole shards cannot give the nodes equal loads. In that case, a
 * part of one shard is split off and gets its leader on a less loaded node. Such a split waits until no other placement
 * operation is running or planned. It is not made on a saturated node, where only the total load matters and every
 * additional shard makes the batches smaller.
 */
final class SplitRule {

    private static final Rule RULE = Rule.SPLIT;
    /**
     * Decides whether two nodes are evened out by a leadership transfer or by a split. To even them out, half of the
     * difference between their loads has to move. If that amount is at least this constant times the load of leading
     * one shard, no split is needed: {@link LeaderBalance} can transfer the leadership of that whole shard instead.
     */
    private static final double LEAST_FOR_TRANSFER = 0.75;
    /**
     * The minimum fraction of the cluster's load that must be work that only shard leaders do. Below this fraction,
     * evening out that work between nodes is not worth a split. The fraction can be almost zero if most of the load
     * consists of reads of a hot key that all replicas serve.
     */
    private static final double LEAST_LED = 0.25;

    private final PlanningPass planning;
    private final NodeTable nodes;
    private final ShardTable shards;
    private final HotKeyRule hotKeys;
    private final PlanSettings.Splitting settings;
    private final PlanSettings.Balance balance;

    SplitRule(PlanningPass planning, HotKeyRule hotKeys) {
        this.planning = planning;
        this.nodes = planning.nodes;
        this.shards = planning.shards;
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
        if (planning.loaded && planning.isQuiet()) {
            splitForEvenness();
        }
    }

    /**
     * Returns true if the shard's replica {@code i} could lead a part that is split off and is on a node with spare
     * capacity.
     */
    private boolean couldRelieve(int shard, int i) {
        return planning.couldLead(shard, i) && planning.shortage.leavesRoomOn(shards.node(shard, i));
    }

    /**
     * Uses a split to even out the load that nodes carry as shard leaders. The method splits a shard whose leader is on
     * the node with the highest such load. The part that is split off gets its leader on another node that has a
     * replica of the shard. That part is sized to carry half of the load difference between the two nodes.
     */
    private void splitForEvenness() {
        double mean = nodes.mean(nodes.steadyLead);
        int high = nodes.highest(nodes.steadyLead);
        if (high == NodeTable.UNKNOWN
                || !planning.shortage.isOn(high)
                || planning.shortage.isSaturated(high)
                || planning.relief.involves(high)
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
                        + " times the mean leading load, " + nodes.name(to) + " carries "
                        + Descriptions.share(nodes.steadyLead[to] / mean)
                        + ", and transferring a whole shard would not improve the balance; the new shard gets "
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
            planning.recordNotDone(RULE, shard, "the shard is too large, but has a single slot and cannot be split");
            return;
        }
        split(
                RULE,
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
     * The method chooses the least loaded node that has a follower of the original shard. A node qualifies only if its
     * load plus the load of leading the new shard is at most the current load of the node that leads the original
     * shard.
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
