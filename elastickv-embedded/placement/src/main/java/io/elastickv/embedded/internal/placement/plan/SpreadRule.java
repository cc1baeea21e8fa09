package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Spreads load from overloaded nodes to nodes with spare capacity, by leadership transfers, replica moves and splits.
 *
 * <p>The rule repeatedly takes the most loaded node and compares all ways to take load off it: leadership transfers,
 * replica moves and splits. It chooses the {@link Shift} that evens out the most load for the least effort. As a
 * result, a shard is split only if moving whole shards is clearly worse. A shard without load is never chosen.
 *
 * <p>If the best replica move or leadership transfer cannot start yet, the planner waits for it instead of starting a
 * worse one. For example, the limit on transfers per minute may have been reached. The planner then plans the remaining
 * operations as if the waiting operation had already happened. One run of the planner thus works out where all the load
 * should end up.
 *
 * <p>Under a constant load, the rule eventually stops moving load. Each shift of load between two nodes clearly lowers
 * the maximum of their loads. Each shift therefore also lowers the sum of the squares of all nodes' loads, and that sum
 * cannot fall forever.
 */
final class SpreadRule extends PlanRule {

    /**
     * The factor that lowers the score of a load shift if the shift would overload the receiving node. Such a shift is
     * less attractive, because the receiver then has to pass some load on.
     */
    private static final double OVERSHOOT_WEIGHT = 0.25;

    /**
     * The factor that raises the score of a split if the shard has more load than any single node should carry. Such a
     * split is unavoidable, because moving other shards cannot solve the problem.
     */
    private static final double UNAVOIDABLE_WEIGHT = 10;

    /**
     * Limits how many delayed operations one run of the planner plans. A replica move or a leadership transfer is
     * delayed if it cannot start yet, because of a limit on moves or on transfers per minute. In a large cluster,
     * planning thousands of delayed operations would take seconds.
     *
     * <p>The planner takes load off one node at a time, always choosing the most loaded node. One run may freely plan
     * 64 operations that cannot start yet. After that, the planner stops working on a node as soon as it plans one more
     * such operation for that node.
     */
    private static final int MOST_DELAYED = 64;

    private final PlanSettings.Balance balance;
    private final double mean;
    private final Destinations destinations;
    private final LoadSplits splits;

    /** The nodes whose load was too high when the pass began. */
    private final BitSet overloaded = new BitSet();

    /**
     * The nodes that had very little load when this run of the planner began. These nodes may receive load even from
     * nodes that are not overloaded.
     */
    private final BitSet underloaded = new BitSet();

    /** The saturated nodes that give up load only because an earlier pass has begun to spread their load. */
    private final BitSet finishing = new BitSet();

    private SpreadRule(PlanningPass planning, HotKeyRule hotKeys) {
        super(Rule.LOAD_BALANCE, planning);
        this.balance = planning.settings.balance();
        this.mean = planning.meanLoad;
        this.destinations = new Destinations(planning);
        this.splits = new LoadSplits(planning, destinations, hotKeys);
    }

    static void apply(PlanningPass planning, HotKeyRule hotKeys) {
        if (!planning.loaded || planning.nodes.activeCount < 2) {
            return;
        }
        if (planning.shortage.isNowhere()) {
            recordWhyNotSpread(planning);
        } else if (UnsettledLoads.exist(planning)) {
            planning.recordNotDone(
                    Rule.LOAD_BALANCE,
                    "the load",
                    "the loads are not known yet after a split, an election or a sudden change");
        } else {
            new SpreadRule(planning, hotKeys).spread();
        }
    }

    private static void recordWhyNotSpread(PlanningPass planning) {
        NodeTable nodes = planning.nodes;
        for (int n = 0; n < nodes.size; n++) {
            double share = nodes.load[n] / planning.meanLoad;
            if (nodes.isUp(n) && share > planning.settings.balance().start()) {
                String why = "the node carries " + Descriptions.share(share) + " times the mean load, but "
                        + planning.shortage.whyNot(n);
                planning.recordNotDone(Rule.LOAD_BALANCE, "node " + nodes.name(n), why);
            }
        }
    }

    private void spread() {
        BitSet sources = new BitSet();
        for (int n : destinations.all()) {
            underloaded.set(n, nodes.load[n] < mean / balance.start());
        }
        for (int n = 0; n < nodes.size; n++) {
            boolean continues = planning.spreading.involves(n) && planning.shortage.isSaturated(n);
            finishing.set(n, continues && nodes.load[n] <= balance.start() * mean);
            overloaded.set(n, nodes.load[n] > (continues ? balance.stop() : balance.start()) * mean);
            sources.set(n, nodes.isUp(n) && (overloaded.get(n) || !underloaded.isEmpty()));
        }
        int delayed = 0;
        for (int from = mostLoaded(sources); from >= 0; from = mostLoaded(sources)) {
            Shift best = bestShift(from);
            if (best == null) {
                sources.clear(from);
                if (isOverloaded(from)) {
                    recordNotDone(
                            "node " + nodes.name(from),
                            "the node's load is above the mean, but no operation would make a clear difference");
                }
            } else if (!roomFor(best.shard())) {
                return;
            } else if (best.part() < 1) {
                splits.split(best.shard());
            } else if (!shiftWhole(best) && ++delayed > MOST_DELAYED) {
                sources.clear(from);
            }
            destinations.loadsChanged();
        }
    }

    /** Returns the most loaded of the given nodes, or -1 if none of them is above the mean. */
    private int mostLoaded(BitSet among) {
        int most = -1;
        for (int n = among.nextSetBit(0); n >= 0; n = among.nextSetBit(n + 1)) {
            most = nodes.load[n] > (most < 0 ? mean : nodes.load[most]) ? n : most;
        }
        return most;
    }

    private boolean isOverloaded(int node) {
        return overloaded.get(node) && nodes.load[node] > balance.stop() * mean;
    }

    private @Nullable Shift bestShift(int from) {
        // Ignore shards with much less load than the average shard on this node. Moving them would disturb clients
        // without noticeably lowering the node's load.
        double least = nodes.load[from] / Math.max(1, shards.countOn(from)) / 4;
        boolean mayDivide = isOverloaded(from) && planning.shortage.isOn(from) && planning.shortage.justifiesSplits();
        boolean waits = mayDivide && waitsForOtherShards(from, least);
        Shift best = null;
        double most = 0;
        for (int i = 0; i < shards.countOn(from); i++) {
            int shard = shards.on(from, i);
            if (shards.costOn(shard, from) < least) {
                continue;
            }
            for (int to : isReady(shard) ? destinations.of(shard, from, 1) : List.<Integer>of()) {
                Shift whole = new Shift(shard, from, to, 1);
                double worth = whole.load(shards) < least ? 0 : worthOfWhole(whole);
                if (worth > most) {
                    most = worth;
                    best = whole;
                }
            }
            boolean unavoidable = shards.costOn(shard, from) > balance.start() * mean;
            if (mayDivide && shards.leader[shard] == from && (unavoidable || !waits)) {
                List<Shift> pieces = splits.piecesOf(shard);
                double weight = unavoidable ? UNAVOIDABLE_WEIGHT : 1;
                double worth = pieces.isEmpty() ? 0 : weight * pieces.get(0).worth(nodes, shards);
                if (worth > most) {
                    most = worth;
                    best = pieces.get(0);
                }
            }
        }
        return best;
    }

    private boolean isReady(int shard) {
        return planning.isFree(shard) && planning.hasCooledForLoad(shard);
    }

    /**
     * Returns whether the node has a shard with significant load that cannot move now but can move soon. Waiting for
     * that shard may make a split unnecessary.
     */
    private boolean waitsForOtherShards(int node, double least) {
        for (int i = 0; i < shards.countOn(node); i++) {
            int shard = shards.on(node, i);
            if (shards.costOn(shard, node) >= least && !isReady(shard)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the score (benefit per effort) of shifting a whole shard's load to another node, or 0 if the shift is not
     * allowed.
     */
    private double worthOfWhole(Shift shift) {
        double load = shift.load(shards);
        double after = nodes.load[shift.to()] + load;
        boolean overshoots = after > balance.stop() * mean;
        // Near the end of load balancing, a node may still be out of CPU although the loads are almost even. Moving a
        // replica off that node must then bring an extra gain ("margin"), because a move keeps the node busy for
        // seconds. Without the margin, measurement noise would keep small shards moving between the nodes.
        double margin = shift.copiesData(shards) && finishing.get(shift.from()) ? balance.gain() * mean : 0;
        boolean wanted = (isOverloaded(shift.from()) && nodes.load[shift.from()] > balance.stop() * mean + margin)
                || (underloaded.get(shift.to())
                        && nodes.load[shift.to()] < mean / balance.stop()
                        && nodes.load[shift.from()] - load >= mean / balance.stop());
        if (!wanted || after > nodes.load[shift.from()] - balance.gain() * mean - margin) {
            return 0;
        }
        return shift.worth(nodes, shards) * (overshoots ? OVERSHOOT_WEIGHT : 1);
    }

    /**
     * Plans the leadership transfer or replica move that shifts a whole shard's load. Returns false if a limit on
     * operations keeps the shift from starting now.
     */
    private boolean shiftWhole(Shift shift) {
        int shard = shift.shard();
        if (isRefused(shard, refusalOf(shift))) {
            shards.busy[shard] = true;
            shift.expect(nodes, shards);
            return false;
        }
        ShardState state = shards.state(shard);
        String from = nodes.name(shift.from());
        String to = nodes.name(shift.to());
        String loads = from + " carries " + Descriptions.share(nodes.load[shift.from()] / mean)
                + " times the mean load and " + to + " carries " + Descriptions.share(nodes.load[shift.to()] / mean);
        String shifts = "shifts " + Descriptions.share(shift.load(shards) / mean);
        if (!shift.copiesData(shards)) {
            add(new Operation.TransferLeader(state.id(), state.epoch(), from, to), loads + "; the transfer " + shifts);
            return true;
        }
        add(
                new Operation.MoveReplica(state.id(), state.epoch(), from, to),
                loads + "; the move copies " + Descriptions.bytes(state.sizeBytes()) + " and " + shifts
                        + (shards.leader[shard] == shift.from() ? ", including the leadership" : ""));
        return true;
    }

    private @Nullable String refusalOf(Shift shift) {
        if (shift.copiesData(shards)) {
            long size = shards.state(shift.shard()).sizeBytes();
            return planning.budgets.refusesMove(shards.leader[shift.shard()], shift.to(), size);
        }
        return planning.mayTransfer() ? null : "budget: the limit on transfers per minute is reached";
    }

    private void add(Operation operation, String reason) {
        plan(operation, reason);
        planning.spreading.include(operation);
    }
}
