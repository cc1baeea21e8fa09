package io.elastickv.embedded.internal.placement.plan;

/**
 * Determines whether spreading load is worthwhile. Client operations are logged, sent and applied in batches. Splitting
 * a shard or spreading its load over more nodes makes these batches smaller, so each operation costs more. Spreading
 * therefore pays off only if one node has run out of CPU capacity while another node has spare capacity. A node's share
 * of the operations does not show how much CPU capacity the node has left.
 *
 * <p>Normally, a shard is split to spread load only if its leader's node is short of CPU capacity. Moving whole shards
 * is less restricted: while any node is short of capacity, shards may also move between the other nodes, to make room
 * for that node's shards. This helps, for example, if a shard must keep its replicas in different zones and the only
 * nodes that it may move to are already busy.
 *
 * <p>A node with few requests handles them in small batches, which can use up its CPU capacity although the node could
 * handle far more requests in larger batches. Once load is being spread among some nodes (see {@link Relief}), those
 * nodes therefore count as having spare capacity whatever their utilization is, and their shares of the load decide.
 *
 * <p>If a node's load report does not include its CPU utilization, the node counts both as short of capacity and as
 * having spare capacity, so that only its share of the load matters.
 *
 * <p>A node that has sent no load report counts neither as short of capacity nor as having spare capacity. Reports are
 * missing shortly after a placement driver has started, because they do not all arrive at once.
 *
 * <p>If every shard's load is roughly proportional to its number of slots, the nodes' loads differ only because the
 * slots are distributed unevenly. In that case, the planner gives each node, including a new node, its fair share even
 * if no node is short of capacity.
 */
final class Shortage {

    /** A shard is unusually hot if its share of the load exceeds its share of the slots by this factor. */
    private static final double STANDS_OUT = 1.5;

    /**
     * A saturated node that carries less than this fraction of the mean load is busy with other work, so it cannot take
     * more load by working in larger batches.
     */
    private static final double LEAST_ELASTIC = 0.4;

    /** The loads of fewer shards than this say too little about how the load is distributed over the slots. */
    private static final int LEAST_PARTS = 4;

    private final double scarce;
    private final double[] use;
    private final boolean[] reason;
    private final boolean[] room;
    private final boolean nowhere;

    Shortage(NodeTable nodes, ShardTable shards, Loads loads, PlanSettings.Balance balance, Relief relief) {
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
        // Nodes that share a resource measure nearly the same utilization. The gap to the busiest node rules them out.
        // Only nodes above the mean load count as the busiest node, because only those nodes give up load.
        double roomy = Math.max(balance.room(), busiest - (scarce - balance.room()));
        int open = 0;
        for (int n = 0; n < nodes.size; n++) {
            boolean elastic = relief.involves(n) && nodes.load[n] >= LEAST_ELASTIC * mean;
            room[n] = bySlots || (loads.hasReported(nodes.name(n)) && (elastic || !(use[n] > roomy)));
            open += room[n] && nodes.active[n] ? 1 : 0;
        }
        boolean none = true;
        for (int n = 0; n < nodes.size; n++) {
            int others = open - (room[n] && nodes.active[n] ? 1 : 0);
            reason[n] = bySlots || (loads.hasReported(nodes.name(n)) && !(use[n] < scarce) && others > 0);
            // Decide whether this node's load is a reason to move load. A node that is short of CPU capacity counts
            // only if it carries more than the mean load. If it carries less, its shortage has another cause, which
            // moving load would not fix.
            //
            // A node that does not report its CPU utilization counts unless its load is far below the mean. For such
            // nodes, the planner evens out even small differences in the load that comes from leading shards.
            none &= !reason[n] || nodes.load[n] <= (use[n] >= scarce ? mean : mean / balance.start());
        }
        nowhere = none;
    }

    /**
     * Returns whether each shard's load is roughly proportional to its number of slots. The result is false if a
     * shard's share of the load exceeds {@link #STANDS_OUT} times its share of the slots, or if it exceeds both one
     * node's fair share and {@code 1 / LEAST_PARTS}. Both the short-term and the long-term average of the load are
     * checked.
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

    /** Returns whether the node may take load from a node that is short of capacity. */
    boolean leavesRoomOn(int node) {
        return room[node];
    }

    /**
     * Returns true if no node's load is a reason to move shards or leaderships. The planner then balances the numbers
     * of slots and replicas per node instead of the load.
     */
    boolean isNowhere() {
        return nowhere;
    }

    /**
     * Returns whether the node's utilization could double without making the node short of capacity. The utilization
     * can double if one event loop has to do the work of two, as after a merge of two shards.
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
