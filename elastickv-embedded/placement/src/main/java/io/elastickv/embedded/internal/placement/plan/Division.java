package io.elastickv.embedded.internal.placement.plan;

import java.util.ArrayList;
import java.util.List;

/**
 * Divides the load of a shard whose leader is on an overloaded node. The overloaded node keeps one part, and the other
 * parts go to as few other nodes as are needed to end the overload.
 *
 * <p>The goal is equal load on the overloaded node and on the least loaded nodes, which receive pieces of the shard.
 * For example, take nodes A, B and C with loads of 90, 20 and 10. A gives 20 to B and 30 to C, which leaves each node
 * with 40.
 *
 * <p>All pieces are planned at once, so no piece has to be split again later.
 */
final class Division {

    /** The most nodes without a replica that one division considers. */
    private static final int MOST_COPIES = 32;

    /** The smallest piece that is worth a shard of its own, as a fraction of the mean load of a node. */
    private static final double LEAST_PIECE = 0.15;

    /**
     * The largest fraction of a shard's load that may be split off for other nodes, in total. If more has to go, the
     * whole shard can be moved instead of being split.
     */
    private static final double MOST_TAKEN = 0.85;

    private Division() {}

    /** Returns the pieces that leave the shard, largest first. The list is empty if no piece is worth a split. */
    static List<Shift> of(int shard, PlanningPass planning, Destinations destinations) {
        double[] load = planning.nodes.load;
        double mean = planning.meanLoad;
        int from = planning.shards.leader[shard];
        List<Integer> candidates = destinations.of(shard, from, MOST_COPIES);
        double level = load[from];
        int count = 0;
        while (count < candidates.size() && level > planning.settings.balance().stop() * mean) {
            double added = load[candidates.get(count)];
            double lower = (level * (count + 1) + added) / (count + 2);
            if (lower - added < LEAST_PIECE * mean) {
                break;
            }
            level = lower;
            count++;
        }
        // Do not relieve the overloaded node to below the mean load. Doing so would use up spare capacity on the
        // receiving nodes, which is needed to relieve other nodes.
        level = Math.max(level, mean);
        List<Shift> pieces = new ArrayList<>();
        double excess = load[from] - level;
        double taken = 0;
        for (int to : candidates.subList(0, count)) {
            double amount = Math.min(excess, level - load[to]);
            double part = amount / new Shift(shard, from, to, 1).load(planning.shards);
            if (amount < LEAST_PIECE * mean || taken + part > MOST_TAKEN) {
                break;
            }
            pieces.add(new Shift(shard, from, to, part));
            taken += part;
            excess -= amount;
        }
        return pieces;
    }
}
