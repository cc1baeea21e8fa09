package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.CatalogView;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import org.jspecify.annotations.Nullable;

/**
 * Decides which placement operations to start. The planner is a pure function of the catalog, the loads and the time.
 * The package documentation describes the rules.
 *
 * <p>The planner keeps no state between calls. Any node can therefore take over planning from another node, and tests
 * can simulate thousands of nodes in virtual time. The methods are thread-safe.
 */
public final class Planner {

    private Planner() {}

    /**
     * Runs one planning pass. The caller starts the planned operations, records them in the catalog as running, and
     * calls this method again about once per second. The planner leaves a shard alone while an operation on that shard
     * is running.
     *
     * @param nowMillis the current time, on the same clock as the timestamps in the catalog and in the loads
     * @throws IllegalArgumentException if the catalog is inconsistent
     */
    public static Plan plan(CatalogView catalog, Loads loads, long nowMillis) {
        PlanningPass planning = new PlanningPass(catalog, loads, nowMillis);

        new HandOverRule(planning).apply();
        new ReplicationRule(planning).apply();
        new NewcomerRule(planning).apply();
        new ZoneRule(planning).apply();
        new DrainRule(planning).apply();
        HotKeyRule hotKeys = new HotKeyRule(planning);
        hotKeys.apply();
        new HotSpotAdvice(planning).apply();
        SpreadRule.apply(planning, hotKeys);
        new MergeRule(planning).apply();
        new LeaderBalance(planning).apply();
        new SplitRule(planning, hotKeys).apply();
        new ReplicaBalance(planning).apply();
        new UndoSplitRule(planning).apply();
        return planning.toPlan();
    }

    /** Returns the node that must give up its vote in the group while a copy is still running, or null. */
    public static @Nullable String overdueVoter(int group, CatalogView catalog, long nowMillis) {
        PlanningPass planning = new PlanningPass(catalog, Loads.NONE, nowMillis);
        int shard = planning.shards.indexOf(group);
        int node = shard < 0 ? NodeTable.UNKNOWN : new StoppingVotes(planning).overdue(shard);
        return node == NodeTable.UNKNOWN ? null : planning.nodes.name(node);
    }

    /**
     * Checks an operation that an operator has asked for against the free memory of the nodes that would receive data.
     *
     * @return the reason why the operation does not fit, or null if it fits
     */
    public static @Nullable String checkMemory(Operation operation, CatalogView catalog, Loads loads, long nowMillis) {
        PlanningPass planning = new PlanningPass(catalog, loads, nowMillis);
        int shard = operation instanceof Operation.OfShard of ? planning.shards.indexOf(of.shard()) : -1;
        String shortage = null;
        if (shard >= 0 && operation instanceof Operation.MergeShards merge) {
            int right = planning.shards.indexOf(merge.right());
            shortage = right < 0 ? null : planning.memory.shortageInMerge(shard, right);
        } else if (shard >= 0 && operation instanceof Operation.OfReplicas change) {
            String target = change.adds();
            int node = target == null ? NodeTable.UNKNOWN : planning.nodes.indexOf(target);
            if (node != NodeTable.UNKNOWN
                    && !planning.shards.isOn(shard, node)
                    && !planning.memory.fits(shard, node, MemoryRoom.Margin.NONE)) {
                shortage = planning.memory.describeShortage(shard, node);
            }
        }
        return shortage == null ? null : Obstacle.noMemory(shortage).reason();
    }
}
