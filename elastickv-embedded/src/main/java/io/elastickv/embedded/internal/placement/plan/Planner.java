package io.elastickv.embedded.internal.placement.plan;

import org.jspecify.annotations.Nullable;

/**
 * Decides what is to be done to the placement: a pure function of the catalog, the loads and the time. See the package
 * for the rules. It keeps nothing between calls, so any node can go on where another one stopped, and thousands of
 * nodes can be simulated in virtual time. May be called by several threads.
 */
public final class Planner {

    private Planner() {}

    /**
     * One round of decisions. The caller starts the operations, records them in the catalog as running, and asks again,
     * about once a second: a shard with an operation is left alone until that has ended.
     *
     * @param nowMillis the time on the same clock as the catalog's and the loads' stamps
     * @throws IllegalArgumentException if the catalog contradicts itself
     */
    public static Plan plan(CatalogView catalog, Loads loads, long nowMillis) {
        Round round = new Round(catalog, loads, nowMillis);
        Targets targets = new Targets(round);
        new ReplicationRule(round, targets).apply();
        new ZoneRule(round, targets).apply();
        new DrainRule(round, targets).apply();
        HotKeyRule hotKeys = new HotKeyRule(round);
        hotKeys.apply();
        new MergeRule(round, targets).apply();
        new LeaderBalance(round).apply();
        new SplitRule(round, targets, hotKeys).apply();
        ReplicaBalance.apply(round, targets);
        new UndoSplitRule(round).apply();
        return round.toPlan();
    }

    /**
     * Checks an operation that an operator has asked for against the free memory of the nodes that would receive data.
     *
     * @return the reason why the operation does not fit, or null if it fits
     */
    public static @Nullable String checkMemory(Operation operation, CatalogView catalog, Loads loads, long nowMillis) {
        Round round = new Round(catalog, loads, nowMillis);
        int shard = operation instanceof Operation.OfShard of ? round.shards.indexOf(of.shard()) : -1;
        String shortage = null;
        if (shard >= 0 && operation instanceof Operation.MergeShards merge) {
            int right = round.shards.indexOf(merge.right());
            shortage = right < 0 ? null : round.memory.shortageInMerge(shard, right);
        } else if (shard >= 0 && operation instanceof Operation.OfReplicas change) {
            String target = change.adds();
            int node = target == null ? NodeTable.UNKNOWN : round.nodes.indexOf(target);
            if (node != NodeTable.UNKNOWN
                    && !round.shards.isOn(shard, node)
                    && !round.memory.fits(shard, node, MemoryRoom.Margin.NONE)) {
                shortage = round.memory.describeShortage(shard, node);
            }
        }
        return shortage == null ? null : Plan.NotDone.NO_MEMORY + shortage;
    }
}
