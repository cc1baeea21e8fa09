package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import java.util.BitSet;
import java.util.List;

/** Plans the splits with which {@link SpreadRule} takes a part of a shard's load away from an overloaded node. */
final class LoadSplits extends PlanRule {

    private final Destinations destinations;
    private final HotKeyRule hotKeys;
    private final PlanSettings.Splitting settings;

    /** The shards for which this pass has found no useful split. */
    private final BitSet indivisible = new BitSet();

    LoadSplits(PlanningPass planning, Destinations destinations, HotKeyRule hotKeys) {
        super(Rule.SPLIT, planning);
        this.destinations = destinations;
        this.hotKeys = hotKeys;
        this.settings = planning.settings.splitting();
    }

    /** Returns the pieces into which the shard should be divided, or an empty list if it may not be split. */
    List<Shift> piecesOf(int shard) {
        if (indivisible.get(shard)
                || !planning.isFree(shard)
                || destinations.isFading(shard)
                || shards.costOn(shard, shards.leader[shard]) < settings.minShare() * planning.meanLoad
                || shards.load(shard).opsPerSecond() < settings.minOpsPerSecond()) {
            return List.of();
        }
        if (hotKeys.dominant(shard) != null) {
            refuse(
                    shard,
                    "a single key carries most of the shard's load, so hot-key relief applies instead of a split");
        } else if (shards.state(shard).slotCount() < 2) {
            refuse(shard, "the shard is overloaded, but has a single slot and cannot be split");
        } else if (!planning.isHealthy(shard)) {
            refuse(shard, "the shard is overloaded, but one of its replicas does not answer");
        } else if (shards.load(shard).slots().total() <= 0) {
            refuse(shard, "the shard is overloaded, but the loads of its slots are not known yet");
        }
        return indivisible.get(shard) ? List.of() : Division.of(shard, planning, destinations);
    }

    private void refuse(int shard, String reason) {
        indivisible.set(shard);
        recordNotDone(shard, reason);
    }

    /**
     * Plans the first split of a shard that is to be divided into several pieces. One split yields only two shards, so
     * the first split moves half of the pieces together into the new shard. Later runs of the planner then split both
     * shards further, in parallel.
     *
     * <p>The split is meant to shift load to another node, the target node. However, the new shard starts on the same
     * nodes as the original shard. If the target node has a follower of the shard, the split operation can make that
     * follower the new shard's leader. If the target node has no replica, the next run of the planner moves a replica
     * of the new shard there.
     */
    void split(int shard) {
        List<Shift> all = Division.of(shard, planning, destinations);
        List<Shift> pieces = all.subList(0, (all.size() + 1) / 2);
        double part = pieces.stream().mapToDouble(Shift::part).sum();
        ShardState state = shards.state(shard);
        SplitPoint point = SplitPoint.ofPart(state.slots(), shards.load(shard).slots(), part);
        if (point == null) {
            refuse(
                    shard,
                    "the shard is not split, because no split point would separate about as much load as another"
                            + " node can take over");
            return;
        }
        Shift first = new Shift(shard, pieces.get(0).from(), pieces.get(0).to(), point.part());
        boolean alone = pieces.size() == 1 || point.isolated() >= 0;
        boolean handsOver = alone && !first.copiesData(shards) && first.worth(nodes, shards) > 0;
        String leader = handsOver ? nodes.name(first.to()) : null;
        Operation split = new Operation.SplitShard(state.id(), state.epoch(), point.childSlots(), leader);
        plan(split, describe(first, point, handsOver));
        planning.spreading.include(split);
        all.forEach(piece -> planning.spreading.include(piece.to()));
        if (!handsOver) {
            pieces.forEach(piece -> piece.expect(nodes, shards));
        }
    }

    private String describe(Shift first, SplitPoint point, boolean handsOver) {
        double mean = planning.meanLoad;
        String percent = Descriptions.percent(point.part());
        return "the shard carries " + Descriptions.share(shards.costOn(first.shard(), first.from()) / mean)
                + " times the mean load of a node and " + nodes.name(first.from()) + " carries "
                + Descriptions.share(nodes.load[first.from()] / mean) + " times the mean; "
                + (point.isolated() >= 0
                        ? "slot " + point.isolated() + " gets a shard of its own, with " + percent
                                + " of the original shard's load"
                        : "the new shard gets " + percent + " of the original shard's load")
                + (handsOver ? "; " + nodes.name(first.to()) + " will lead the new shard" : "");
    }
}
