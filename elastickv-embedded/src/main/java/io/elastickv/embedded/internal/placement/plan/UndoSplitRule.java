package io.elastickv.embedded.internal.placement.plan;

import java.util.HashMap;
import java.util.Map;

/**
 * Undoes splits that spread nothing. Neighbours that have had the same leader and the same replicas for long put their
 * load where one shard would, but in smaller batches. On a busy node they stay apart, as they may be on two event
 * loops. One at a time, and only small ones: slots are not served while they move.
 */
final class UndoSplitRule {

    /** What moves through the log in about a second. */
    private static final long MAX_MOVED_BYTES = 64L << 20;

    private final Round round;
    private final ShardTable shards;
    private final PlanSettings.Merging settings;

    UndoSplitRule(Round round) {
        this.round = round;
        this.shards = round.shards;
        this.settings = round.settings.merging();
    }

    void apply() {
        if (!round.isQuiet() || shards.size <= settings.minShards()) {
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
            if (right != null && spreadNothing(left, right) && round.roomFor(Rule.MERGE, left)) {
                ShardState one = shards.state(left);
                ShardState other = shards.state(right);
                round.add(
                        Rule.MERGE,
                        new Operation.MergeShards(one.id(), one.epoch(), other.id(), other.epoch()),
                        "it and shard " + other.id()
                                + " have the same leader and replicas: their split spreads nothing");
                return;
            }
        }
    }

    /** Whether it came of a split, is in use, and nothing was done to it for long, nor is its leader overloaded. */
    private boolean isAtRest(int shard) {
        ShardState state = shards.state(shard);
        ShardStamps stamps = state.stamps();
        return stamps.splitMillis() != ShardStamps.NEVER
                && round.hasPassed(stamps.splitMillis(), settings.coldMillis())
                && round.hasPassed(stamps.transferredMillis(), settings.coldMillis())
                && round.hasPassed(stamps.movedMillis(), settings.coldMillis())
                && round.hasPassed(stamps.failedMillis(), settings.coldMillis())
                && shards.load(shard).opsPerSecond() >= settings.coldOpsPerSecond()
                && state.slots().size() == 1
                && state.relieved().isEmpty()
                && round.isWhole(shard)
                && round.shortage.couldDouble(shards.leader[shard])
                && round.nodes.name(shards.leader[shard]).equals(state.preferredLeader())
                && round.nodes.load[shards.leader[shard]]
                        <= round.settings.balance().stop() * round.meanLoad;
    }

    private boolean spreadNothing(int left, int right) {
        long moved = shards.state(right).sizeBytes();
        return shards.leader[left] == shards.leader[right]
                && shards.haveSameReplicas(left, right)
                && moved <= MAX_MOVED_BYTES
                && moved + shards.state(left).sizeBytes() <= settings.maxBytes();
    }
}
