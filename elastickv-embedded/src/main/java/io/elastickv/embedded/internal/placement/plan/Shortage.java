package io.elastickv.embedded.internal.placement.plan;

/**
 * Determines whether spreading load is worthwhile. Operations are written, sent and applied in batches. Every split and
 * every additional node that shares the load makes these batches smaller, so each operation costs more. Spreading
 * therefore pays off only if one node has run out of CPU capacity while another node has spare capacity. A node's share
 * of the operations does not indicate whether that is the case.
 *
 * <p>Only the shards of a node that is short of capacity are split. While there is a shortage, whole shards may move
 * between any nodes, because other nodes may have to make room first. For example, the zone constraint may restrict a
 * shard to nodes that are already busy.
 *
 * <p>If a node's load report does not include its CPU utilization, the node counts both as short of capacity and as
 * having spare capacity, so that only its share of the load matters. If no report has arrived from a node at all, the
 * node counts as neither. That happens shortly after a placement driver has started, because the reports do not all
 * arrive at once.
 *
 * <p>If no shard is unusually hot, the nodes' loads are uneven only because the slots are distributed unevenly.
 * Balancing then gives each node, including a new node, its fair share, and does not require a shortage.
 */
final class Shortage {

    /** A shard is unusually hot if its share of the load exceeds its share of the slots by this factor. */
    private static final double STANDS_OUT = 1.5;

    private final double scarce;
    private final double[] use;
    private final boolean[] reason;
    private final boolean[] room;
    private final boolean nowhere;

    Shortage(NodeTable nodes, ShardTable shards, Loads loads, PlanSettings.Balance balance) {
        scarce = balance.scarce();
        use = new double[nodes.size];
        reason = new boolean[nodes.size];
        room = new boolean[nodes.size];
        boolean bySlots = isSpreadBySlots(shards, nodes.activeCount);
        int open = 0;
        for (int n = 0; n < nodes.size; n++) {
            use[n] = loads.useOf(nodes.name(n));
            room[n] = bySlots || (loads.hasReported(nodes.name(n)) && !(use[n] > balance.room()));
            open += room[n] && nodes.active[n] ? 1 : 0;
        }
        double mean = nodes.mean(nodes.load);
        boolean none = true;
        for (int n = 0; n < nodes.size; n++) {
            int others = open - (room[n] && nodes.active[n] ? 1 : 0);
            reason[n] = bySlots || (loads.hasReported(nodes.name(n)) && !(use[n] < scarce) && others > 0);
            // Decide whether this node justifies moving load. A node that is short of capacity does so only if it
            // carries more than the mean load. Otherwise, the shortage has another cause, and moving load would not fix
            // it. A node that does not report its utilization does so unless its load is far below the mean, because
            // even small differences in the load of leading are balanced for such nodes.
            none &= !reason[n] || nodes.load[n] <= (use[n] >= scarce ? mean : mean / balance.start());
        }
        nowhere = none;
    }

    /**
     * Returns whether the load is roughly proportional to the slots. No shard may be unusually hot or carry more than
     * one node's fair share, according to both the short-term and the long-term average.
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
            double part = Math.min(STANDS_OUT * shards.state(s).slotCount() / slots, 1.0 / activeCount);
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

    /** Returns whether the node may take load from a node that is short of capacity. */
    boolean leavesRoomOn(int node) {
        return room[node];
    }

    /**
     * Returns whether no node's load justifies moving anything. The planner then balances the numbers of slots and
     * replicas instead.
     */
    boolean isNowhere() {
        return nowhere;
    }

    /**
     * Returns whether the node would still have spare capacity if its utilization doubled. That could happen if the
     * work of two event loops had to run on one loop, as after a merge of two shards.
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
