package io.elastickv.embedded.internal.placement.plan;

/**
 * Detects the moments in which the reported loads are misleading. Around a split, some replicas still report the old
 * shard while others already report both parts, so load is counted twice or not at all. During an election, the work of
 * leading the shard belongs to no node. A load that has just started is far above its average. Decisions at such a
 * moment would cause needless operations.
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
            if ((shards.leader[s] == NodeTable.UNKNOWN && shards.leadCost[s] > noticeable && canElect(planning, s))
                    || (!planning.hasPassed(shards.state(s).stamps().splitMillis(), LONGEST_MILLIS)
                            && !isReportedAsSplit(shards, s))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the shard has a quorum. Without a quorum, waiting for a leader could take any length of time. */
    private static boolean canElect(PlanningPass planning, int shard) {
        return planning.healthyVoters(shard) >= PlanningPass.majority(planning.voters(shard));
    }

    private static boolean isReportedAsSplit(ShardTable shards, int shard) {
        return shards.hasLoadReport[shard]
                && shards.load(shard).slots().isWithin(shards.state(shard).slots());
    }
}
