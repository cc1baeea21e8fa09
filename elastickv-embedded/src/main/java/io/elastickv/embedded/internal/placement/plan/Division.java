package io.elastickv.embedded.internal.placement.plan;

import java.util.ArrayList;
import java.util.List;

/**
 * Divides a shard's load among its leader's node and as few other nodes as are needed to end that node's overload.
 *
 * <p>The load is distributed like water over uneven ground: the least loaded destinations are filled up to a common
 * level, and the leader's node sinks to the same level. The result is the final layout of the shard's slots, so no
 * piece has to be split again later.
 */
final class Division {

    /** The most nodes without a replica that one division considers. */
    private static final int MOST_COPIES = 32;

    /** The smallest piece that is worth a shard of its own, as a fraction of the mean load of a node. */
    private static final double LEAST_PIECE = 0.15;

    /**
     * The pieces take at most this fraction of the shard. Instead of a larger piece, the whole shard can be shifted.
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
        // Below the mean, the destinations' remaining capacity is needed for the load of other nodes.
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
