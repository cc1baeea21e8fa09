package io.elastickv.embedded.internal.placement.plan;

import java.util.HashMap;
import java.util.Map;

/**
 * Undoes splits that do not spread any load. If two adjacent shards have had the same leader and the same replica nodes
 * for a long time, they put their load on the same nodes as a single shard would. They are less efficient than a single
 * shard, because their batches are smaller. However, the rule does not merge shards on a busy node, because two shards
 * can run on two event loops and a single shard cannot.
 *
 * <p>The rule merges one pair at a time and only moves small shards, because slots are unavailable while they move.
 */
final class UndoSplitRule {

    /** The amount of data that can pass through the log in about one second. */
    private static final long MAX_MOVED_BYTES = 64L << 20;

    private final PlanningPass planning;
    private final ShardTable shards;
    private final PlanSettings.Merging settings;

    UndoSplitRule(PlanningPass planning) {
        this.planning = planning;
        this.shards = planning.shards;
        this.settings = planning.settings.merging();
    }

    void apply() {
        if (!planning.isQuiet() || shards.size <= settings.minShards()) {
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
            if (right != null && spreadNothing(left, right) && planning.roomFor(Rule.MERGE, left)) {
                ShardState one = shards.state(left);
                ShardState other = shards.state(right);
                planning.add(
                        Rule.MERGE,
                        new Operation.MergeShards(one.id(), one.epoch(), other.id(), other.epoch()),
                        "this shard and shard " + other.id()
                                + " have the same leader and replicas, so their split does not spread any load");
                return;
            }
        }
    }

    /**
     * Returns whether the shard is a candidate for a merge. The shard must result from a split, be in use, have had no
     * operation for a long time, and have a leader whose node is not overloaded.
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
                && planning.nodes.name(shards.leader[shard]).equals(state.preferredLeader())
                && planning.nodes.load[shards.leader[shard]]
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
