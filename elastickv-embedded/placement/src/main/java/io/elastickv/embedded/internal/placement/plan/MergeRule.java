package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.RunningOperation;
import io.elastickv.embedded.internal.placement.plan.model.ShardLoad;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Merges adjacent shards that have both been cold (almost idle) for a long time.
 *
 * <p>Some shards are merged early, without ever becoming idle. A moving hot spot causes splits wherever it goes, and
 * background load keeps the resulting shards from becoming idle. An early merge requires all of these conditions:
 *
 * <ul>
 *   <li>The planner is still splitting shards.
 *   <li>The cluster has many more shards than it started with.
 *   <li>The shards to be merged are small, and have had very little of the load for a minute.
 * </ul>
 *
 * <p>Two shards can merge only if they have the same replica nodes and the same leader. Pairs that already have the
 * same replica nodes are handled first.
 *
 * <p>If two shards that should merge are on different nodes, this class brings them together first. It moves the
 * smaller shard's replicas, one at a time, to the nodes of the larger shard. It then transfers the smaller shard's
 * leadership to the node that leads the larger shard. Meanwhile, the planner rules that run later leave both shards
 * alone.
 */
final class MergeRule extends PlanRule {

    private static final int SLOTS = 16384;

    /**
     * Sets the shard count at which the planner starts to merge shards that are not yet idle. Such early merges start
     * when the cluster has more than {@code initialShards + SPARE_SHARDS_PER_NODE * nodes} shards.
     */
    private static final int SPARE_SHARDS_PER_NODE = 8;

    /** The minimum time from a split to an early merge. */
    private static final long EARLY_MILLIS = 60_000;

    /**
     * The highest load that a shard may have to be merged early, that is, before it has become idle. The value is a
     * fraction of the mean load of a node.
     */
    private static final double EARLY_SHARE = 0.1;

    private final PlanSettings.Merging settings;
    /** For each slot, the index of the cold shard whose range starts at that slot, or -1 if there is none. */
    private final int[] beginningAt = new int[SLOTS + 1];

    private int remaining;

    MergeRule(PlanningPass planning) {
        super(Rule.MERGE, planning);
        this.settings = planning.settings.merging();
        this.remaining = planning.shards.size;
        for (RunningOperation running : planning.running) {
            if (running.operation() instanceof Operation.MergeShards) {
                remaining--;
            }
        }
    }

    void apply() {
        if (remaining <= settings.minShards()) {
            return;
        }
        Arrays.fill(beginningAt, -1);
        boolean any = false;
        for (int s = shards.size - 1; s >= 0; s--) {
            if (isCold(s)) {
                any = true;
                for (SlotRange range : shards.state(s).slots()) {
                    beginningAt[range.first()] = s;
                }
            }
        }
        if (any) {
            pass(true);
            if (!planning.awaitsHandOvers()) {
                pass(false);
            }
        }
    }

    private void pass(boolean equalOnly) {
        for (int s = 0; s < shards.size && remaining > settings.minShards(); s++) {
            if (!isCold(s)) {
                continue;
            }
            for (SlotRange range : shards.state(s).slots()) {
                int right = beginningAt[range.last() + 1];
                if (right >= 0
                        && right != s
                        && isCold(s)
                        && isCold(right)
                        && fits(s, right)
                        && (shards.haveSameReplicas(s, right) || !equalOnly)) {
                    bringTogether(s, right);
                }
            }
        }
    }

    private boolean isCold(int shard) {
        ShardLoad load = shards.load(shard);
        ShardStamps stamps = shards.state(shard).stamps();
        boolean cold = load.coldSinceMillis() != ShardLoad.NOT_COLD
                && planning.now - load.coldSinceMillis() >= settings.coldMillis()
                && load.opsPerSecond() < settings.coldOpsPerSecond()
                && planning.hasPassed(stamps.splitMillis(), settings.coldMillis());
        return (cold || isLeftBehind(shard))
                && shards.state(shard).relieved().isEmpty()
                && planning.isFree(shard)
                && planning.isHealthy(shard)
                && hasFinalReplicas(shard);
    }

    /** Returns whether no rule is about to add or remove a replica of the shard. */
    private boolean hasFinalReplicas(int shard) {
        int surplus = shards.replicaCount(shard) - Math.min(planning.settings.replicationFactor(), nodes.activeCount);
        return surplus == 0 || (surplus > 0 && !planning.newcomers.isEmpty());
    }

    private boolean hasTooManyShards() {
        return remaining - settings.minShards() > SPARE_SHARDS_PER_NODE * nodes.activeCount
                && !planning.hasPassed(planning.spreading.lastSplitMillis(), settings.coldMillis());
    }

    /**
     * Returns whether the shard may be merged although it is not idle. A hot spot that keeps moving causes many splits.
     * If those splits have left too many shards, a small shard with little load may be merged.
     */
    private boolean isLeftBehind(int shard) {
        double cost = (shards.leadCost[shard] + shards.replicaCost[shard]) * Math.max(1, shards.steadiness[shard]);
        return hasTooManyShards()
                && shards.hasLoadReport[shard]
                && planning.isSmall(shard)
                && planning.hasPassed(shards.state(shard).stamps().splitMillis(), EARLY_MILLIS)
                && cost <= EARLY_SHARE * planning.meanLoad;
    }

    private boolean fits(int one, int other) {
        return shards.state(one).sizeBytes() + shards.state(other).sizeBytes() <= settings.maxBytes();
    }

    private void bringTogether(int left, int right) {
        boolean leftIsLarger =
                shards.state(left).sizeBytes() >= shards.state(right).sizeBytes();
        int stays = leftIsLarger ? left : right;
        int follows = leftIsLarger ? right : left;
        if (!shards.haveSameReplicas(left, right)) {
            follow(stays, follows);
            return;
        }
        String shortage = planning.memory.shortageInMerge(left, right);
        if (shortage != null) {
            planning.recordNotDone(Rule.MERGE, left, Obstacle.noMemory(shortage));
        } else if (shards.leader[left] != shards.leader[right]) {
            followLeader(stays, follows);
        } else if (roomFor(left)) {
            planMerge(left, right, describeMerge(left, right));
            remaining--;
        }
    }

    private String describeMerge(int left, int right) {
        long since =
                Math.max(shards.load(left).coldSinceMillis(), shards.load(right).coldSinceMillis());
        String load = since == ShardLoad.NOT_COLD || planning.now - since < settings.coldMillis()
                ? " carry very little of the load of the " + remaining + " shards"
                : " have each had less than " + Descriptions.count(settings.coldOpsPerSecond()) + " operations/s for "
                        + (planning.now - since) / 1000 + " s";
        return "this shard and shard " + shards.state(right).id() + load + " and together hold "
                + Descriptions.bytes(
                        shards.state(left).sizeBytes() + shards.state(right).sizeBytes());
    }

    private void followLeader(int stays, int follows) {
        int to = shards.leader[stays];
        for (int i = 0; i < shards.replicaCount(follows); i++) {
            if (shards.node(follows, i) == to && planning.couldLead(follows, i) && roomFor(follows)) {
                planTransfer(
                        follows,
                        to,
                        "the shard is being prepared for a merge with shard "
                                + shards.state(stays).id() + ", so it needs the same leader as that shard, node "
                                + nodes.name(to));
                shards.busy[stays] = true;
                remaining--;
                return;
            }
        }
    }

    private void follow(int stays, int follows) {
        long size = shards.state(follows).sizeBytes();
        int from = NodeTable.UNKNOWN;
        int to = NodeTable.UNKNOWN;
        for (int i = 0; i < shards.replicaCount(stays); i++) {
            int there = shards.node(stays, i);
            for (int j = 0; j < shards.replicaCount(follows); j++) {
                int here = shards.node(follows, j);
                boolean better = from == NodeTable.UNKNOWN || from == shards.leader[follows];
                if (better
                        && !shards.isOn(stays, here)
                        && targets.mayTakeOver(follows, there, size)
                        // The move must keep the shard's replicas spread over the zones. Otherwise, ZoneRule would undo
                        // the move.
                        && domains.keepsSpread(follows, here, there)) {
                    from = here;
                    to = there;
                }
            }
        }
        if (isRefused(follows, whyNot(follows, to, size))) {
            return;
        }
        planMove(
                follows,
                from,
                to,
                "the shard is being prepared for a merge with shard "
                        + shards.state(stays).id() + ", which has a replica on " + nodes.name(to)
                        + "; both shards have little load");
        shards.busy[stays] = true;
        remaining--;
    }

    private @Nullable String whyNot(int shard, int to, long size) {
        if (to == NodeTable.UNKNOWN) {
            return "the shard could be merged with its neighbor, but none of the neighbor's nodes can take a replica";
        }
        if (planning.spreading.isDisturbedBy(shard, to)) {
            return "the shard could be merged with its neighbor, but its nodes are busy spreading load";
        }
        return planning.budgets.refusesMove(shards.leader[shard], to, size);
    }
}
