package io.elastickv.embedded.internal.placement.plan;

/**
 * Splits what is too hot or too large. A shard is too hot if its leader's node is overloaded and either no node at all
 * could carry it or nothing but smaller pieces could be handed on: whole shards are transferred first, by the
 * {@link LeaderBalance}, and what a transfer solves is not split. The new shard is handed at once to the replica whose
 * node has the least to do. Load alone overloads no node: it has to be short of capacity (see {@link Shortage}).
 *
 * <p>Where nodes lead few shards each, whole ones cannot be spread evenly: once nothing else is left to do, a piece of
 * one makes up for the difference.
 */
final class SplitRule {

    private static final Rule RULE = Rule.SPLIT;
    /**
     * A difference of which the half is at least this part of a shard is one that the {@link LeaderBalance} takes care
     * of.
     */
    private static final double LEAST_FOR_TRANSFER = 0.75;
    /**
     * What is led is worth a split only if it is at least this part of all load: with relieved keys it may be next to
     * nothing.
     */
    private static final double LEAST_LED = 0.25;

    private final Round round;
    private final NodeTable nodes;
    private final ShardTable shards;
    private final Targets targets;
    private final HotKeyRule hotKeys;
    private final PlanSettings.Splitting settings;
    private final PlanSettings.Balance balance;

    SplitRule(Round round, Targets targets, HotKeyRule hotKeys) {
        this.round = round;
        this.nodes = round.nodes;
        this.shards = round.shards;
        this.targets = targets;
        this.hotKeys = hotKeys;
        this.settings = round.settings.splitting();
        this.balance = round.settings.balance();
    }

    void apply() {
        if (round.loaded && nodes.activeCount > 1) {
            for (int n = 0; n < nodes.size; n++) {
                if (nodes.isUp(n) && nodes.load[n] > balance.start() * round.meanLoad && round.shortage.isOn(n)) {
                    splitHottestOf(n);
                }
            }
        }
        for (int s = 0; s < shards.size; s++) {
            if (shards.state(s).sizeBytes() > settings.maxBytes() && round.isFree(s) && round.isWhole(s)) {
                splitForSize(s);
            }
        }
        if (round.loaded && round.isQuiet()) {
            splitForEvenness();
        }
    }

    /** One split per node and round: the next one is decided with the loads that this one leads to. */
    private void splitHottestOf(int node) {
        int hottest = -1;
        double most = 0;
        for (int i = 0; i < shards.countOn(node); i++) {
            int shard = shards.on(node, i);
            if (shards.leader[shard] == node && shards.leadCost[shard] > most && isSplittable(shard, node)) {
                most = shards.leadCost[shard];
                hottest = shard;
            }
        }
        if (hottest >= 0) {
            splitForLoad(hottest, node);
        }
    }

    private boolean isSplittable(int shard, int node) {
        double cost = shards.costOn(shard, node);
        if (shards.busy[shard]
                || cost < settings.minShare() * round.meanLoad
                || shards.load(shard).opsPerSecond() < settings.minOpsPerSecond()) {
            return false;
        }
        if (hotKeys.dominant(shard) != null) {
            round.leave(RULE, shard, "a single key carries most of its load: it is relieved, not split");
            return false;
        }
        if (shards.state(shard).slotCount() < 2) {
            round.leave(RULE, shard, "it is overloaded, but has a single slot");
            return false;
        }
        if (!round.isFree(shard)
                || !round.hasPassed(
                        shards.state(shard).stamps().splitMillis(),
                        round.settings.cooldowns().splitMillis())) {
            round.leave(RULE, shard, "it was split, or an operation on it failed, a moment ago");
            return false;
        }
        if (!round.isWhole(shard)) {
            round.leave(RULE, shard, "it is overloaded, but a replica of it does not answer");
            return false;
        }
        return cost > balance.start() * round.meanLoad || onlyPiecesHelp(shard, node);
    }

    /** Whether a half could go where the whole could not: to another replica, or nowhere else at all. */
    private boolean onlyPiecesHelp(int shard, int node) {
        double limit = nodes.load[node] - balance.gain() * round.meanLoad;
        boolean half = false;
        for (int i = 0; i < shards.replicaCount(shard); i++) {
            int other = shards.node(shard, i);
            if (other != node && couldRelieve(shard, i)) {
                if (nodes.load[other] + shards.leadCost[shard] <= limit) {
                    return false;
                }
                half |= nodes.load[other] + shards.leadCost[shard] / 2 <= limit;
            }
        }
        if (half) {
            return true;
        }
        for (int n = 0; n < nodes.size; n++) {
            if (n != node
                    && round.shortage.leavesRoomOn(n)
                    && targets.fitsAmply(shard, n, shards.state(shard).sizeBytes())
                    && targets.keepsZones(shard, node, n)
                    && nodes.load[n] + shards.costOn(shard, node) <= limit) {
                return false;
            }
        }
        return true;
    }

    /** Whether the node of replica {@code i} could lead a part of the shard, and has capacity left for it. */
    private boolean couldRelieve(int shard, int i) {
        return round.couldLead(shard, i) && round.shortage.leavesRoomOn(shards.node(shard, i));
    }

    private void splitForLoad(int shard, int node) {
        SlotLoads loads = shards.load(shard).slots();
        if (loads.total() <= 0) {
            round.leave(RULE, shard, "it is overloaded, but nothing is known of its slots' loads");
            return;
        }
        SplitPoint point = SplitPoint.byLoad(shards.state(shard).slots(), loads, settings.imbalance());
        if (point == null) {
            round.leave(RULE, shard, "no split of it is more even than " + Descriptions.percent(settings.imbalance()));
            return;
        }
        String why = "it carries " + Descriptions.share(shards.costOn(shard, node) / round.meanLoad)
                + " of the mean of a node, " + nodes.name(node) + " is at "
                + Descriptions.share(nodes.load[node] / round.meanLoad) + "; "
                + (point.isolated() >= 0
                        ? "slot " + point.isolated() + " is isolated with " + Descriptions.percent(point.part())
                                + " of its load"
                        : "the new shard gets " + Descriptions.percent(point.part()) + " of its load");
        split(shard, point, heir(shard, point.part(), true), why);
    }

    /**
     * Takes half of the difference off the node that leads most, by a piece of a shard for the node of another replica.
     */
    private void splitForEvenness() {
        double mean = nodes.mean(nodes.steadyLead);
        int high = nodes.highest(nodes.steadyLead);
        if (high == NodeTable.UNKNOWN
                || !round.shortage.isOn(high)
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
                        && round.sparesWhole(shards.leadCost[shard], high, other)) {
                    return; // The whole shard can go there, once it may be moved again.
                }
                if (half > most
                        && cost > half
                        && cost >= settings.minShare() * mean
                        && round.sparesWhole(half, high, other)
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
                String why = nodes.name(high) + " leads " + Descriptions.share(nodes.steadyLead[high] / mean)
                        + " of the mean, " + nodes.name(to) + " " + Descriptions.share(nodes.steadyLead[to] / mean)
                        + ", and no whole shard would make it more even; the new one gets "
                        + Descriptions.percent(point.part()) + " of its load";
                split(best, point, to, why);
            }
        }
    }

    private boolean isDivisible(int shard) {
        ShardState state = shards.state(shard);
        return round.isFree(shard)
                && round.hasCooled(shard)
                && round.hasPassed(
                        state.stamps().splitMillis(), round.settings.cooldowns().moveMillis())
                && round.isWhole(shard)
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
            round.leave(RULE, shard, "it is too large, but has a single slot");
            return;
        }
        split(
                shard,
                point,
                heir(shard, point.part(), false),
                "it has " + Descriptions.bytes(shards.state(shard).sizeBytes()) + ", more than "
                        + Descriptions.bytes(settings.maxBytes()));
    }

    private void split(int shard, SplitPoint point, int to, String why) {
        if (!round.roomFor(RULE, shard)) {
            return;
        }
        round.add(
                RULE,
                new Operation.SplitShard(
                        shards.state(shard).id(),
                        shards.state(shard).epoch(),
                        point.childSlots(),
                        to == NodeTable.UNKNOWN ? null : nodes.name(to)),
                why + (to == NodeTable.UNKNOWN ? "" : " and is handed to " + nodes.name(to)));
    }

    /**
     * Whom to hand the new shard to: the least loaded one, unless it would have more than the leader's node has now.
     */
    private int heir(int shard, double part, boolean forLoad) {
        int leader = shards.leader[shard];
        int best = NodeTable.UNKNOWN;
        for (int i = 0; i < shards.replicaCount(shard); i++) {
            int other = shards.node(shard, i);
            if (other != leader
                    && (forLoad ? couldRelieve(shard, i) : round.couldLead(shard, i))
                    && nodes.load[other] + shards.leadCost[shard] * part <= nodes.load[leader]
                    && (best == NodeTable.UNKNOWN || nodes.load[other] < nodes.load[best])) {
                best = other;
            }
        }
        return best;
    }
}
