package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import java.util.stream.IntStream;

/**
 * Determines whether spreading load over more nodes is worthwhile. Client operations are logged, sent and applied in
 * batches. Splitting a shard or spreading its load makes these batches smaller, so each operation costs more. Spreading
 * therefore pays off only if one node has run out of CPU capacity while another node has spare capacity.
 *
 * <p>The decision to spread load needs each node's CPU utilization, because a node's share of the operations does not
 * show how much capacity the node has left.
 *
 * <p>Normally, a shard is split to spread load only if its leader's node is short of CPU capacity.
 *
 * <p>While any node is short of CPU capacity, whole shards may also move between the other nodes. For example, the zone
 * rules may allow a shard of overloaded node A to go only to node B, which is already busy. Moving one of B's shards to
 * node C then makes room on B.
 *
 * <p>High CPU utilization does not always mean that a node is full. With few requests, a node works in small,
 * inefficient batches, although it could handle far more requests in larger batches.
 *
 * <p>The planner normally gives no more load to a node whose CPU is busy. The exception is a node that has just taken
 * part in a load-balancing operation (see {@link SpreadingNodes}). The planner expects that node to cope with more load
 * by processing requests in larger batches.
 *
 * <p>A node whose CPU is busy although the node carries far less than the mean load does not count as having spare
 * capacity. The node handles too few requests to explain its CPU use, so other work must be causing it. Processing
 * requests in larger batches would not free that CPU time.
 *
 * <p>If a node's load report does not include the CPU utilization, the planner judges the node only by its share of the
 * cluster's total load. That share alone decides whether the planner may move load away from the node or to the node.
 *
 * <p>A node that has sent no load report is treated neutrally: it does not count as short of capacity, and it does not
 * count as having spare capacity. Reports are missing shortly after a placement driver has started, because the nodes'
 * first reports arrive at different times.
 *
 * <p>If requests are spread evenly over the slots, the planner balances the load regardless of CPU utilization. The
 * planner assumes an even spread if every shard's load is roughly proportional to its number of slots. A node then has
 * more load only because it has more slots. The planner gives every node, including a new node, a fair share, even if
 * no node is short of CPU.
 */
final class Shortage {

    /**
     * A shard counts as unusually hot if its share of the cluster's load is more than this factor times its share of
     * all slots.
     */
    private static final double STANDS_OUT = 1.5;

    /**
     * The minimum load, as a fraction of the mean load, that a node with a busy CPU must already carry to be given
     * more. If requests keep a node's CPU busy, the node can often handle more of them by using larger batches. But a
     * node below this fraction has too few requests to explain its busy CPU. Other work is using that CPU, so larger
     * batches would not help.
     */
    private static final double LEAST_ELASTIC = 0.4;

    /**
     * The planner assumes that requests are spread evenly over the slots only if no shard has more than {@code 1 /
     * LEAST_PARTS} of the total load. A larger shard could hide a hot spot. For example, a cluster's only shard has all
     * the load, whether the requests go to all slots or to just one. If the cluster has fewer than {@code LEAST_PARTS}
     * active nodes, the number of active nodes is used instead.
     */
    private static final int LEAST_PARTS = 4;

    private final double scarce;
    private final double[] use;
    private final boolean[] reason;
    private final boolean[] room;
    private final boolean nowhere;
    private final boolean justifiesSplits;

    Shortage(NodeTable nodes, ShardTable shards, Loads loads, PlanSettings.Balance balance, SpreadingNodes spreading) {
        scarce = balance.scarce();
        use = new double[nodes.size];
        reason = new boolean[nodes.size];
        room = new boolean[nodes.size];
        boolean bySlots = isSpreadBySlots(shards, nodes.activeCount);
        double mean = nodes.mean(nodes.load);
        double busiest = 0;
        for (int n = 0; n < nodes.size; n++) {
            use[n] = loads.useOf(nodes.name(n));
            busiest = nodes.load[n] > mean && use[n] > busiest ? use[n] : busiest;
        }
        // Compute the highest CPU utilization at which a node may take load. By default, the limit is 20 percentage
        // points below the busiest node's utilization, but at least 60 %. The gap keeps load from moving between nodes
        // that share a resource, because such nodes measure nearly the same utilization. Only a node above the mean
        // load can count as the busiest, because only those nodes give up load.
        double roomy = Math.max(balance.room(), busiest - (scarce - balance.room()));
        int open = 0;
        for (int n = 0; n < nodes.size; n++) {
            boolean elastic = spreading.involves(n) && nodes.load[n] >= LEAST_ELASTIC * mean;
            room[n] = bySlots || (loads.hasReported(nodes.name(n)) && (elastic || !(use[n] > roomy)));
            room[n] &= !nodes.isSlow(n);
            open += room[n] && nodes.active[n] ? 1 : 0;
        }
        boolean none = true;
        for (int n = 0; n < nodes.size; n++) {
            int others = open - (room[n] && nodes.active[n] ? 1 : 0);
            reason[n] = bySlots || (loads.hasReported(nodes.name(n)) && !(use[n] < scarce) && others > 0);
            // A node that is short of CPU capacity needs to shed load only if it carries more than the mean load. If
            // the node carries less, something else is using its CPU, and moving load would not help.
            //
            // If a node's CPU utilization is unknown, assume that the node needs to shed load, unless its load is well
            // below the mean (by default, at most 80 % of the mean). This assumption keeps load balancing active. The
            // planner can then correct even small differences in the work that nodes do as shard leaders.
            none &= !reason[n] || nodes.load[n] <= (use[n] >= scarce ? mean : mean / balance.start());
        }
        nowhere = none;
        justifiesSplits = IntStream.range(0, nodes.size)
                .anyMatch(n -> nodes.active[n] && (!(use[n] < scarce) || nodes.leaders[n] == 0));
    }

    /**
     * Returns whether each shard's load is roughly proportional to its number of slots. The method checks both the
     * short-term and the long-term average load. The result is false if any shard's share of the total load is too high
     * in one of these ways:
     *
     * <ul>
     *   <li>The share is more than {@link #STANDS_OUT} times the shard's share of the slots.
     *   <li>The share is more than {@code 1 / min(activeCount, LEAST_PARTS)}.
     * </ul>
     */
    private static boolean isSpreadBySlots(ShardTable shards, int activeCount) {
        double slots = 0;
        double ops = 0;
        double steady = 0;
        for (int s = 0; s < shards.size; s++) {
            slots += shards.state(s).slotCount();
            ops += shards.load(s).opsPerSecond();
            steady += shards.load(s).steadyOpsPerSecond();
        }
        for (int s = 0; s < shards.size; s++) {
            double part = Math.min(
                    STANDS_OUT * shards.state(s).slotCount() / slots, 1.0 / Math.min(activeCount, LEAST_PARTS));
            if (shards.load(s).opsPerSecond() > part * ops || shards.load(s).steadyOpsPerSecond() > part * steady) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether the node's load justifies splitting its shards. */
    boolean isOn(int node) {
        return reason[node];
    }

    /** Returns whether the node has reported that it is short of capacity. */
    boolean isSaturated(int node) {
        return use[node] >= PlanSettings.DEFAULT.balance().scarce();
    }

    /**
     * Returns whether an uneven load is worth a split, which briefly delays requests. That is not the case while every
     * node leads some shard and reports spare capacity.
     */
    boolean justifiesSplits() {
        return justifiesSplits;
    }

    /** Returns whether the node may take load from a node that is short of capacity. */
    boolean leavesRoomOn(int node) {
        return room[node];
    }

    /**
     * Returns true if no node needs to shed load. In that case, the planner does not balance the load. It balances the
     * numbers of slots and replicas per node instead.
     */
    boolean isNowhere() {
        return nowhere;
    }

    /**
     * Returns whether the node would still have enough CPU capacity if its utilization doubled. Merging two shards can
     * double the utilization: the shards may have run on two threads, and the merged shard runs on one thread.
     */
    boolean couldDouble(int node) {
        return !(2 * use[node] >= PlanSettings.DEFAULT.balance().scarce());
    }

    /** Returns the reason why the node's load is not spread, as text for operators. */
    String whyNot(int node) {
        return use[node] < scarce
                ? "only " + Descriptions.percent(use[node]) + " of its capacity is in use"
                : "no other node has capacity left for the load";
    }
}
