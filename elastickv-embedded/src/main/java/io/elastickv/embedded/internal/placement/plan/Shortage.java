package io.elastickv.embedded.internal.placement.plan;

/**
 * Whether anything is to be gained from spreading load. Each split, and each node more that takes part, makes the
 * batches smaller in which operations are written, sent and applied, so that all of them cost more. That pays only for
 * a node that has no processor left while another one has; how large its part of the operations is says nothing about
 * that.
 *
 * <p>Only shards of a node that is short are split. Whole ones may then move between any nodes, as others may have to
 * make way first: the zones of a shard, for example, may leave it only nodes that have something to do already.
 *
 * <p>A node that does not say how much of its capacity is in use is taken for one that is short, and for one that has
 * room: then its part of the load decides alone. One that was not heard yet, as a driver that has just begun does not
 * hear all at once, is neither.
 *
 * <p>Where no shard stands out, loads are as uneven as slots are spread. To even that out is not done for the load: it
 * gives each node its part, a new one too, and does not depend on any shortage.
 */
final class Shortage {

    /** A shard stands out if it has so many times the load that its number of slots would give it. */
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
            room[n] = bySlots || (loads.isHeard(nodes.name(n)) && !(use[n] > balance.room()));
            open += room[n] && nodes.active[n] ? 1 : 0;
        }
        double mean = nodes.mean(nodes.load);
        boolean none = true;
        for (int n = 0; n < nodes.size; n++) {
            int others = open - (room[n] && nodes.active[n] ? 1 : 0);
            reason[n] = bySlots || (loads.isHeard(nodes.name(n)) && !(use[n] < scarce) && others > 0);
            // With no more than the mean a node is short because of something else, which stays. Where nodes do not say
            // what they use, what they lead is made even within a narrow band, so any of them with a usual load is a
            // reason.
            none &= !reason[n] || nodes.load[n] <= (use[n] >= scarce ? mean : mean / balance.start());
        }
        nowhere = none;
    }

    /**
     * Whether no shard has much more than its slots' part of the load, nor more than a node's; quick and steady loads
     * have to agree.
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

    /** Whether the load of a node is a reason to split its shards. */
    boolean isOn(int node) {
        return reason[node];
    }

    /** Whether a node may be given load for the sake of one that is short. */
    boolean leavesRoomOn(int node) {
        return room[node];
    }

    /** Whether load is no reason to move anything, from whichever node: then slots and replicas are counted. */
    boolean isNowhere() {
        return nowhere;
    }

    /** Whether one event loop could do what any two of a node's do, and not be short. */
    boolean couldDouble(int node) {
        return !(2 * use[node] >= PlanSettings.DEFAULT.balance().scarce());
    }

    /** Why the load of a node is no reason. */
    String whyNot(int node) {
        return use[node] < scarce
                ? "only " + Descriptions.percent(use[node]) + " of its capacity is in use"
                : "no other node has capacity left for it";
    }
}
