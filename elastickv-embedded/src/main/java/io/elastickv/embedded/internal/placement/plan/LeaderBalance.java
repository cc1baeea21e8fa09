package io.elastickv.embedded.internal.placement.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Spreads the leaders, the cheapest way to move load as no data moves. First nodes that are overloaded as a whole hand
 * over to nodes that are not; then leaders return to where they are preferred; then what nodes lead is made even within
 * a tighter band, over a longer time, as far as no node's whole load suffers. Without load the leaders are counted.
 * Where load is no reason to do anything (see {@link Shortage}), nodes that lead much less than their part of the slots
 * are given it, as new ones are.
 *
 * <p>A transfer is planned only if it leaves the higher one of its two nodes clearly lower, so each one lowers the sum
 * of the squares, and there cannot be a cycle of them under an unchanged load.
 */
final class LeaderBalance {

    private static final Rule RULE = Rule.LEADER_BALANCE;
    /**
     * What a transfer has to gain of what it moves. Where shards are few, no spread of them is within the narrow band,
     * and one that is hardly better than another shall not be gone for because of the noise.
     */
    private static final double LEAST_PART = 0.5;

    private final Round round;
    private final NodeTable nodes;
    private final ShardTable shards;
    private final PlanSettings.Balance balance;
    private final double[] one;
    /** How many transfers there may still be in this minute. */
    private int transfersLeft;

    /** A shard and the node it should go to, while the best one is looked for. */
    private int bestShard;
    /** Shards that cost less than this are not worth a transfer. */
    private double least;

    private int bestTo;
    private double bestReduction;

    /**
     * What is being made even: of each node, of each shard, and how much a transfer has to gain.
     *
     * @param gain what it has to take off the higher one of its nodes
     * @param gainPart the same in terms of what the shard costs; the larger one of both counts
     */
    private record Measure(
            double[] ofNode, double[] ofShard, double mean, double gain, double gainPart, Kind kind, String unit) {

        /** Whether it is all that a node carries. */
        boolean whole() {
            return kind == Kind.WHOLE_LOAD;
        }

        /** Whether it depends on the load. */
        boolean isLoad() {
            return kind == Kind.WHOLE_LOAD || kind == Kind.LEADING_LOAD;
        }
    }

    private enum Kind {
        WHOLE_LOAD,
        LEADING_LOAD,
        LEADERS,
        SLOTS
    }

    LeaderBalance(Round round) {
        this.round = round;
        this.nodes = round.nodes;
        this.shards = round.shards;
        this.balance = round.settings.balance();
        this.one = new double[shards.size];
        Arrays.fill(one, 1);
        this.transfersLeft = round.settings.budgets().transfersPerNodeAndMinute() * nodes.activeCount - lastMinute();
    }

    void apply() {
        if (nodes.activeCount < 2) {
            return;
        }
        boolean spreads = round.loaded && !round.shortage.isNowhere();
        if (spreads) {
            Measure load = new Measure(
                    nodes.load,
                    shards.leadCost,
                    round.meanLoad,
                    balance.gain() * round.meanLoad,
                    0,
                    Kind.WHOLE_LOAD,
                    "load");
            even(load, balance.start(), balance.stop());
        } else if (round.loaded) {
            sayWhyNot();
        }
        returnToPreferred();
        double meanLead = nodes.mean(nodes.steadyLead);
        if (round.loaded && !spreads) {
            giveEachItsSlots();
        } else if (round.loaded && meanLead > 0) {
            double[] steadyCost = new double[shards.size];
            for (int s = 0; s < shards.size; s++) {
                steadyCost[s] = shards.leadCost[s] * shards.steadiness[s];
            }
            Measure lead = new Measure(
                    nodes.steadyLead,
                    steadyCost,
                    meanLead,
                    balance.gain() * meanLead / 2,
                    LEAST_PART,
                    Kind.LEADING_LOAD,
                    "leading load");
            even(lead, balance.leaderStart(), balance.leaderStop());
        } else if (!round.loaded) {
            double mean = nodes.mean(nodes.leaders);
            even(
                    new Measure(nodes.leaders, one, mean, 0.5, 0, Kind.LEADERS, "leaders"),
                    balance.leaderStart(),
                    balance.leaderStop());
        }
    }

    private int lastMinute() {
        int count = 0;
        for (int s = 0; s < shards.size; s++) {
            count += round.hasPassed(shards.state(s).stamps().transferredMillis(), 60_000) ? 0 : 1;
        }
        for (RunningOperation running : round.running) {
            count += running.operation() instanceof Operation.TransferLeader ? 1 : 0;
        }
        return count;
    }

    private boolean hasRoom() {
        return transfersLeft > 0 && round.ledger.refusesOperation() == null;
    }

    /** What is led is evened out over a longer time, and only if the load over some seconds says the same. */
    private boolean agrees(Measure measure, int node, boolean high) {
        double mean = nodes.mean(nodes.leadLoad);
        return measure.kind != Kind.LEADING_LOAD || (high ? nodes.leadLoad[node] > mean : nodes.leadLoad[node] < mean);
    }

    private void even(Measure measure, double start, double stop) {
        for (int node : descending(measure.ofNode)) {
            if (!hasRoom()) {
                round.leave(
                        RULE, "the " + measure.unit, "budget: no more operations at once, or transfers in a minute");
                return;
            }
            if (measure.ofNode[node] > start * measure.mean && nodes.isUp(node) && agrees(measure, node, true)) {
                relieve(measure, node, stop * measure.mean);
            } else if (measure.ofNode[node] < measure.mean / start
                    && nodes.active[node]
                    && takes(measure, node)
                    && agrees(measure, node, false)) {
                fill(measure, node, measure.mean / stop);
            }
        }
    }

    private void sayWhyNot() {
        for (int n = 0; n < nodes.size; n++) {
            double share = nodes.load[n] / round.meanLoad;
            if (nodes.isUp(n) && share > balance.start()) {
                String why = "it carries " + Descriptions.share(share) + " of the mean load, but "
                        + round.shortage.whyNot(n);
                round.leave(RULE, "node " + nodes.name(n), why);
            }
        }
    }

    /**
     * A node that leads much less than its part of the slots gets some; others keep what they lead, however uneven that
     * is.
     */
    private void giveEachItsSlots() {
        double[] slots = new double[shards.size];
        Arrays.setAll(slots, s -> shards.state(s).slotCount());
        double mean = nodes.mean(nodes.slotsLed);
        Measure led = new Measure(nodes.slotsLed, slots, mean, 0, LEAST_PART, Kind.SLOTS, "number of slots led");
        List<Integer> order = descending(nodes.slotsLed);
        for (int i = order.size() - 1; i >= 0 && hasRoom(); i--) {
            int node = order.get(i);
            if (nodes.active[node] && nodes.slotsLed[node] < mean / balance.start()) {
                fill(led, node, mean / balance.leaderStop());
            }
        }
    }

    private boolean takes(Measure measure, int node) {
        return !measure.isLoad() || round.shortage.leavesRoomOn(node);
    }

    /**
     * Much less than the mean of what the node leads, or carries for each replica: moving such ones changes nothing but
     * their callers' routes. The latter matters for a node that follows a hot shard and leads only idle ones.
     */
    private double worthwhile(Measure measure, int node) {
        double sum = 0;
        int count = 0;
        for (int i = 0; i < shards.countOn(node); i++) {
            if (shards.leader[shards.on(node, i)] == node) {
                sum += measure.ofShard[shards.on(node, i)];
                count++;
            }
        }
        double led = count == 0 ? 0 : sum / count / 4;
        return measure.whole() ? Math.max(led, measure.ofNode[node] / shards.countOn(node) / 4) : led;
    }

    private void relieve(Measure measure, int node, double until) {
        int planned = 0;
        least = worthwhile(measure, node);
        while (measure.ofNode[node] > until && hasRoom()) {
            bestReduction = 0;
            for (int i = 0; i < shards.countOn(node); i++) {
                int shard = shards.on(node, i);
                if (shards.leader[shard] == node && isMovable(shard)) {
                    for (int r = 0; r < shards.replicaCount(shard); r++) {
                        consider(measure, shard, r);
                    }
                }
            }
            if (bestReduction <= 0) {
                if (planned == 0) {
                    round.leave(
                            RULE,
                            "node " + nodes.name(node),
                            "its " + measure.unit
                                    + " is above the mean, but no transfer would make a clear difference");
                }
                return;
            }
            transfer(measure);
            planned++;
        }
    }

    private void fill(Measure measure, int node, double until) {
        double led = 0;
        double leaders = 0;
        for (int n = 0; n < nodes.size; n++) {
            led += measure.whole() ? nodes.leadLoad[n] : measure.ofNode[n];
            leaders += nodes.leaders[n];
        }
        least = leaders == 0 ? 0 : led / leaders / 4;
        while (measure.ofNode[node] < until && hasRoom()) {
            bestReduction = 0;
            for (int i = 0; i < shards.countOn(node); i++) {
                int shard = shards.on(node, i);
                int leader = shards.leader[shard];
                if (leader != node
                        && leader != NodeTable.UNKNOWN
                        && (measure.kind == Kind.SLOTS || measure.ofNode[leader] - measure.ofShard[shard] >= until)
                        && isMovable(shard)) {
                    for (int r = 0; r < shards.replicaCount(shard); r++) {
                        if (shards.node(shard, r) == node) {
                            consider(measure, shard, r);
                        }
                    }
                }
            }
            if (bestReduction <= 0) {
                return;
            }
            transfer(measure);
        }
    }

    /** Compares handing a shard to one of its replicas with the best so far; the first of equals stays. */
    private void consider(Measure measure, int shard, int replica) {
        int from = shards.leader[shard];
        int to = shards.node(shard, replica);
        double cost = measure.ofShard[shard];
        if (to == from || cost <= 0 || cost < least || !round.couldLead(shard, replica) || !takes(measure, to)) {
            return;
        }
        double higher = measure.ofNode[from];
        double after = measure.ofNode[to] + cost;
        double reduction = cost * (higher - after);
        if (after <= higher - Math.max(measure.gain, measure.gainPart * cost)
                && reduction > bestReduction
                && isBearable(measure, shards.leadCost[shard], from, to)) {
            bestReduction = reduction;
            bestShard = shard;
            bestTo = to;
        }
    }

    private boolean isBearable(Measure measure, double cost, int from, int to) {
        return switch (measure.kind) {
            case WHOLE_LOAD -> true;
            case LEADING_LOAD -> round.sparesWhole(cost, from, to);
            case LEADERS -> true;
            case SLOTS -> round.bears(to, cost);
        };
    }

    private boolean isMovable(int shard) {
        return round.isFree(shard) && round.hasCooled(shard);
    }

    private void transfer(Measure measure) {
        int from = shards.leader[bestShard];
        String figures = measure.unit.equals("leaders")
                ? nodes.name(from) + " leads " + Descriptions.count(measure.ofNode[from]) + ", " + nodes.name(bestTo)
                        + " " + Descriptions.count(measure.ofNode[bestTo]) + ", the mean is "
                        + Descriptions.share(measure.mean)
                : nodes.name(from) + " carries " + Descriptions.share(measure.ofNode[from] / measure.mean)
                        + " of the mean "
                        + measure.unit + ", " + nodes.name(bestTo) + " "
                        + Descriptions.share(measure.ofNode[bestTo] / measure.mean) + "; leading it is "
                        + Descriptions.share(measure.ofShard[bestShard] / measure.mean);
        add(bestShard, bestTo, figures);
    }

    /**
     * After an election the leader may be anywhere: the spread that was planned comes back, if there is room for it.
     */
    private void returnToPreferred() {
        for (int s = 0; s < shards.size; s++) {
            String preferred = shards.state(s).preferredLeader();
            int leader = shards.leader[s];
            if (preferred == null || leader == NodeTable.UNKNOWN || !isMovable(s)) {
                continue;
            }
            int to = nodes.indexOf(preferred);
            if (to == leader || to == NodeTable.UNKNOWN) {
                continue;
            }
            for (int r = 0; r < shards.replicaCount(s); r++) {
                if (shards.node(s, r) == to && round.couldLead(s, r) && hasRoomFor(s, leader, to)) {
                    if (!round.roomFor(RULE, s)) {
                        return;
                    }
                    add(s, to, nodes.name(to) + " is its preferred leader and has room for it");
                }
            }
        }
    }

    private boolean hasRoomFor(int shard, int from, int to) {
        return round.loaded
                ? nodes.load[to] + shards.leadCost[shard] <= Math.max(balance.stop() * round.meanLoad, nodes.load[from])
                : nodes.leaders[to] + 1 <= Math.max(nodes.leaders[from], nodes.mean(nodes.leaders) + 1);
    }

    private void add(int shard, int to, String reason) {
        transfersLeft--;
        round.transfer(RULE, shard, to, reason);
    }

    private List<Integer> descending(double[] metric) {
        List<Integer> order = new ArrayList<>();
        for (int n = 0; n < nodes.size; n++) {
            order.add(n);
        }
        order.sort(Comparator.<Integer>comparingDouble(n -> -metric[n]).thenComparing(n -> n));
        return order;
    }
}
