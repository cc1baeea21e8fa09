package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Rule;

/**
 * Spreads the replicas of each shard over the zones. A replica moves from zone A to zone B if A holds at least two more
 * of the shard's replicas than B. Zone B must have a node that can take the replica.
 */
final class ZoneRule extends PlanRule {

    ZoneRule(PlanningPass planning) {
        super(Rule.ZONES, planning);
    }

    void apply() {
        if (nodes.zones < 2 || planning.awaitsHandOvers()) {
            return;
        }
        for (int s = 0; s < shards.size; s++) {
            if (shards.replicaCount(s) == planning.settings.replicationFactor()) {
                spread(s);
            }
        }
    }

    private void spread(int shard) {
        int from = crowded(shard);
        if (from == NodeTable.UNKNOWN || !planning.isFree(shard)) {
            return;
        }
        if (!planning.isHealthy(shard)) {
            recordNotDone(
                    shard, "the shard's replicas are spread unevenly over the zones, but a replica does not answer");
            return;
        }
        int before = targets.inZone(shard, nodes.zone[from], NodeTable.UNKNOWN);
        if (!hasBetter(shard, from, before)) {
            return;
        }
        if (isRefused(shard, targets.choose(shard, from))) {
            return;
        }
        int to = targets.chosen();
        if (!votes.mayReplaceVoter(shard, to)) {
            recordNotDone(shard, "the move waits until the new nodes have run for 3 minutes");
            return;
        }
        planMove(
                shard,
                from,
                to,
                "zone " + nodes.state(from).zone() + " has " + before + " of the shard's replicas, and zone "
                        + nodes.state(to).zone() + " has "
                        + targets.inZone(shard, nodes.zone[to], NodeTable.UNKNOWN));
    }

    /**
     * Returns the node that should give up its replica of the shard. The node comes from the zone with the most
     * replicas. Within that zone, followers are preferred to the leader, and then nodes with more load are preferred.
     *
     * <p>Returns {@link NodeTable#UNKNOWN} in two cases:
     *
     * <ul>
     *   <li>No zone has more than one replica of the shard.
     *   <li>A replica is on a node that the cluster's metadata does not list.
     * </ul>
     */
    private int crowded(int shard) {
        int best = NodeTable.UNKNOWN;
        double worst = -1;
        int count = shards.replicaCount(shard);
        for (int i = 0; i < count; i++) {
            int node = shards.node(shard, i);
            if (node == NodeTable.UNKNOWN) {
                return NodeTable.UNKNOWN;
            }
            int inZone = targets.inZone(shard, nodes.zone[node], NodeTable.UNKNOWN);
            if (inZone >= 2) {
                double value =
                        1e4 * inZone + (node == shards.leader[shard] ? 0 : 1e3) + Math.min(targets.fill(node), 900);
                if (value > worst) {
                    worst = value;
                    best = node;
                }
            }
        }
        return best;
    }

    private boolean hasBetter(int shard, int from, int inItsZone) {
        long size = shards.state(shard).sizeBytes();
        for (int n = 0; n < nodes.size; n++) {
            if (nodes.zone[n] != nodes.zone[from]
                    && targets.inZone(shard, nodes.zone[n], NodeTable.UNKNOWN) + 2 <= inItsZone
                    && targets.fits(shard, n, size)) {
                return true;
            }
        }
        return false;
    }
}
