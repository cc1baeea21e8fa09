package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.HotKey;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.ShardLoad;
import java.util.Comparator;

/**
 * Explains the hot spots that no split can dissolve, because they lie in one slot. This rule plans no operation. The
 * explanations appear among the plan's skipped actions, and in the status.
 */
final class HotSpotAdvice extends PlanRule {
    /** A shard dominates its node above this share of the load. The same holds for a slot and for a key. */
    private static final double MOST = 0.5;

    HotSpotAdvice(PlanningPass planning) {
        super(Rule.HOT_SPOT, planning);
    }

    void apply() {
        for (int s = 0; s < shards.size; s++) {
            int shard = s;
            int leader = shards.leader[shard];
            ShardLoad load = shards.load(shard);
            // Report only the shard that causes most of a saturated node's load.
            if (leader != NodeTable.UNKNOWN
                    && planning.shortage.isSaturated(leader)
                    && shards.costOn(shard, leader) > MOST * nodes.load[leader]
                    && load.opsPerSecond() >= planning.settings.splitting().minOpsPerSecond() / 2) {
                double total = load.slots().total();
                load.slots().forEach((slot, ops) -> {
                    if (ops > MOST * total) {
                        recordNotDone(shard, "hot spot in slot " + slot + ": " + adviceFor(slot, load));
                    }
                });
            }
        }
    }

    private static String adviceFor(int slot, ShardLoad load) {
        return load.hotKeys().stream()
                .filter(key -> key.slot() == slot && key.shareOfSlot() > MOST)
                .max(Comparator.comparingDouble(HotKey::shareOfSlot))
                .map(key -> switch (key.kind()) {
                    case QUEUE -> "one queue. Distribute the messages over several queues.";
                    case LOCK -> "one lock or semaphore. Use a lock for each object, or do more work per acquisition.";
                    case KEY ->
                        load.writesPerSecond() > MOST * load.opsPerSecond()
                                ? "writes of one key. Distribute the writes over several keys, or use increment,"
                                        + " whose calls are combined."
                                : "reads of one key. Turn on lease reads, or use a near cache.";
                })
                .orElse("many keys with one hash tag. Distribute the keys over several tags.");
    }
}
