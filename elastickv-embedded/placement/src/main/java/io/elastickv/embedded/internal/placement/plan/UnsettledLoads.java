package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.RunningOperation;

/**
 * Detects moments at which the reported loads are misleading, so that planning would cause needless operations. There
 * are three such moments:
 *
 * <ul>
 *   <li>Around a split, some replicas still report the old shard while other replicas already report both parts. Load
 *       is then counted twice or not at all.
 *   <li>During an election, the work of leading the shard is not counted for any node.
 *   <li>Just after a load has started, the actual load is far above the reported average.
 * </ul>
 */
final class UnsettledLoads {

    /** The longest time for which a split delays decisions. The reports normally agree within a second. */
    private static final long LONGEST_MILLIS = 5_000;

    private UnsettledLoads() {}

    static boolean exist(PlanningPass planning) {
        if (planning.loadsChange) {
            return true;
        }
        for (RunningOperation running : planning.running) {
            if (running.operation() instanceof Operation.SplitShard
                    && !planning.hasPassed(running.startedMillis(), LONGEST_MILLIS)) {
                return true;
            }
        }
        ShardTable shards = planning.shards;
        double noticeable = planning.settings.balance().gain() * planning.meanLoad;
        for (int s = 0; s < shards.size; s++) {
            // Without a quorum, waiting for a leader could take any length of time.
            if ((shards.leader[s] == NodeTable.UNKNOWN && shards.leadCost[s] > noticeable && planning.hasQuorum(s))
                    || (!planning.hasPassed(shards.state(s).stamps().splitMillis(), LONGEST_MILLIS)
                            && !isReportedAsSplit(shards, s))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isReportedAsSplit(ShardTable shards, int shard) {
        return shards.hasLoadReport[shard]
                && shards.load(shard).slots().isWithin(shards.state(shard).slots());
    }
}
