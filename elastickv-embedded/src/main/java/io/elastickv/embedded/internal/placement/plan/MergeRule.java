package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.api.SlotRange;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Merges adjacent shards that have both been cold (almost idle) for a long time.
 *
 * <p>Two shards can merge only if they have the same replica nodes and the same leader. Pairs that already have the
 * same replica nodes are handled first. For any other pair, this class first moves the smaller shard's replicas, one at
 * a time, to the nodes of the larger shard. It then transfers the smaller shard's leadership to the node that leads the
 * larger shard. In the meantime, the placement rules that run after this class do not change either shard.
 */
final class MergeRule {

    private static final Rule RULE = Rule.MERGE;
    private static final int SLOTS = 16384;

    private final PlanningPass planning;
    private final NodeTable nodes;
    private final ShardTable shards;
    private final Targets targets;
    private final PlanSettings.Merging settings;
    /** For each slot, the index of the cold shard whose range starts at that slot, or -1 if there is none. */
    private final int[] beginningAt = new int[SLOTS + 1];

    private int remaining;

    MergeRule(PlanningPass planning, Targets targets) {
        this.planning = planning;
        this.nodes = planning.nodes;
        this.shards = planning.shards;
        this.targets = targets;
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
            pass(false);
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
        long now = planning.now;
        return load.coldSinceMillis() != ShardLoad.NOT_COLD
                && now - load.coldSinceMillis() >= settings.coldMillis()
                && load.opsPerSecond() < settings.coldOpsPerSecond()
                && planning.hasPassed(stamps.splitMillis(), settings.coldMillis())
                && shards.state(shard).relieved().isEmpty()
                && planning.isFree(shard)
                && planning.isHealthy(shard)
                && shards.replicaCount(shard) == Math.min(planning.settings.replicationFactor(), nodes.activeCount);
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
            planning.recordNotDone(RULE, left, Plan.NotDone.NO_MEMORY + shortage);
        } else if (shards.leader[left] != shards.leader[right]) {
            followLeader(stays, follows);
        } else if (planning.roomFor(RULE, left)) {
            planning.add(
                    RULE,
                    new Operation.MergeShards(
                            shards.state(left).id(),
                            shards.state(left).epoch(),
                            shards.state(right).id(),
                            shards.state(right).epoch()),
                    "this shard and shard " + shards.state(right).id() + " have each had less than "
                            + Descriptions.count(settings.coldOpsPerSecond()) + " operations/s for "
                            + (planning.now
                                            - Math.max(
                                                    shards.load(left).coldSinceMillis(),
                                                    shards.load(right).coldSinceMillis()))
                                    / 1000
                            + " s and together hold "
                            + Descriptions.bytes(shards.state(left).sizeBytes()
                                    + shards.state(right).sizeBytes()));
            remaining--;
        }
    }

    private void followLeader(int stays, int follows) {
        int to = shards.leader[stays];
        for (int i = 0; i < shards.replicaCount(follows); i++) {
            if (shards.node(follows, i) == to && planning.couldLead(follows, i) && planning.roomFor(RULE, follows)) {
                planning.transfer(
                        RULE,
                        follows,
                        to,
                        "the shard is being prepared for a merge with shard "
                                + shards.state(stays).id() + ", which " + nodes.name(to) + " leads");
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
                        && targets.fitsAmply(follows, there, size)
                        // Keep the spread over the zones, or ZoneRule would undo the move.
                        && targets.keepsZones(follows, here, there)) {
                    from = here;
                    to = there;
                }
            }
        }
        String refusal = whyNot(follows, to, size);
        if (refusal != null) {
            planning.recordNotDone(RULE, follows, refusal);
            return;
        }
        planning.add(
                RULE,
                new Operation.MoveReplica(
                        shards.state(follows).id(), shards.state(follows).epoch(), nodes.name(from), nodes.name(to)),
                "the shard is being prepared for a merge with shard "
                        + shards.state(stays).id() + ", which has a replica on " + nodes.name(to)
                        + "; both shards are cold");
        shards.busy[stays] = true;
        remaining--;
    }

    private @Nullable String whyNot(int shard, int to, long size) {
        if (to == NodeTable.UNKNOWN) {
            return "the shard could be merged with its neighbor, but none of the neighbor's nodes can take a replica";
        }
        String refusal = planning.budgets.refusesMove(size);
        return refusal == null && (!planning.budgets.roomInto(to) || !planning.budgets.roomOutOf(shards.leader[shard]))
                ? "budget: the source or the target node has reached its limit of concurrent snapshot transfers"
                : refusal;
    }
}
