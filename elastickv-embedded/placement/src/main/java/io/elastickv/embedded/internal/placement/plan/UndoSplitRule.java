package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import java.util.HashMap;
import java.util.Map;

/**
 * Merges shards whose split does not spread any load. The rule looks for two adjacent shards that have had the same
 * leader and the same replica nodes for a long time. These shards load the same nodes as a single shard would. They are
 * also less efficient than a single shard, because each of them replicates its writes in smaller batches.
 *
 * <p>The rule does not merge shards whose leader's node is busy. On a busy node, two shards have the advantage that
 * they can run on two threads (event loops).
 *
 * <p>The rule merges one pair of shards at a time. A merge moves the keys of one shard into the other, and those keys
 * are unavailable during the move. The shard whose keys move must therefore be small.
 */
final class UndoSplitRule extends PlanRule {

    /**
     * The maximum amount of data that a merge may move. This much data can pass through a Raft log in about one second.
     */
    private static final long MAX_MOVED_BYTES = 64L << 20;

    private final PlanSettings.Merging settings;

    UndoSplitRule(PlanningPass planning) {
        super(Rule.MERGE, planning);
        this.settings = planning.settings.merging();
    }

    void apply() {
        if (!planning.isQuiet() || nodes.anyDeparting || shards.size <= settings.minShards()) {
            return;
        }
        Map<Integer, Integer> beginningAt = new HashMap<>();
        for (int s = 0; s < shards.size; s++) {
            if (isAtRest(s)) {
                beginningAt.put(shards.state(s).slots().get(0).first(), s);
            }
        }
        for (int left = 0; left < shards.size; left++) {
            Integer right = isAtRest(left)
                    ? beginningAt.get(shards.state(left).slots().get(0).last() + 1)
                    : null;
            if (right != null && spreadNothing(left, right) && roomFor(left)) {
                planMerge(
                        left,
                        right,
                        "this shard and shard " + shards.state(right).id()
                                + " have the same leader and replicas, so their split does not spread any load");
                return;
            }
        }
    }

    /**
     * Returns whether the shard is a candidate for a merge that undoes a split. A candidate meets all of these
     * conditions:
     *
     * <ul>
     *   <li>The shard is one of the two halves of a split that happened long ago.
     *   <li>The shard still receives requests.
     *   <li>For a long time, the shard has had no leadership transfer, no replica change and no aborted placement
     *       operation.
     *   <li>The node that leads the shard is not overloaded.
     * </ul>
     */
    private boolean isAtRest(int shard) {
        ShardState state = shards.state(shard);
        ShardStamps stamps = state.stamps();
        return stamps.splitMillis() != ShardStamps.NEVER
                && planning.hasPassed(stamps.splitMillis(), settings.coldMillis())
                && planning.hasPassed(stamps.transferredMillis(), settings.coldMillis())
                && planning.hasPassed(stamps.movedMillis(), settings.coldMillis())
                && planning.hasPassed(stamps.failedMillis(), settings.coldMillis())
                && shards.load(shard).opsPerSecond() >= settings.coldOpsPerSecond()
                && state.slots().size() == 1
                && state.relieved().isEmpty()
                && planning.isHealthy(shard)
                && planning.shortage.couldDouble(shards.leader[shard])
                && nodes.name(shards.leader[shard]).equals(state.preferredLeader())
                && nodes.load[shards.leader[shard]]
                        <= planning.settings.balance().stop() * planning.meanLoad;
    }

    private boolean spreadNothing(int left, int right) {
        long moved = shards.state(right).sizeBytes();
        return shards.leader[left] == shards.leader[right]
                && shards.haveSameReplicas(left, right)
                && moved <= MAX_MOVED_BYTES
                && moved + shards.state(left).sizeBytes() <= settings.maxBytes();
    }
}
