package io.elastickv.embedded.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.CatalogView;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.MemoryView;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.RunningOperation;
import io.elastickv.embedded.internal.placement.plan.model.ShardLoad;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the conditions under which the planner delays the spreading of load, and under which it merges early. */
final class SpreadingLimitsTest {

    private static final long NOW = 10_000_000;

    private final Map<String, NodeState> nodes = new TreeMap<>();
    private final Map<Integer, ShardState> shards = new TreeMap<>();
    private final Map<Integer, ShardLoad> loads = new HashMap<>();
    private final Map<String, Double> use = new HashMap<>();
    private final List<RunningOperation> running = new ArrayList<>();
    private final List<CatalogView.Spreading> spreading = new ArrayList<>();
    private PlanSettings settings = PlanSettings.DEFAULT;
    private boolean changing;

    /** Adds a shard with ten equally loaded slots. The first of the given nodes leads the shard. */
    private void shard(int id, double ops, String... replicas) {
        Arrays.stream(replicas).forEach(node -> nodes.putIfAbsent(node, Nodes.active(node, "")));
        shards.put(
                id,
                new ShardState(
                        id,
                        1,
                        List.of(new SlotRange(10 * id, 10 * id + 9)),
                        Arrays.stream(replicas).map(ReplicaState::voter).toList(),
                        replicas[0],
                        replicas[0],
                        1 << 20,
                        List.of(),
                        ShardStamps.NONE));
        report(id, ops, 10);
    }

    private void report(int id, double ops, int slotCount) {
        int[] slots = new int[slotCount];
        double[] ofSlots = new double[slotCount];
        Arrays.setAll(slots, i -> 10 * id + i);
        Arrays.fill(ofSlots, ops / slotCount);
        loads.put(id, new ShardLoad(ops, ops, 0, 0, 0, SlotLoads.of(slots, ofSlots), List.of(), ShardLoad.NOT_COLD));
    }

    private void stampSplit(int id, long millis) {
        shards.put(id, SimulatedCluster.stamped(shards.get(id), ShardStamps.NONE.split(millis)));
    }

    private Plan plan() {
        CatalogView view = new CatalogView(
                List.copyOf(nodes.values()), List.copyOf(shards.values()), running, spreading, settings, true);
        Plan plan = Planner.plan(view, new Loads(loads, use, MemoryView.UNKNOWN, changing), NOW);
        PlanChecker.check(view, plan, NOW);
        return plan;
    }

    private List<Operation> planned(Rule rule) {
        return plan().operations().stream()
                .filter(step -> step.rule() == rule)
                .map(Plan.Step::operation)
                .toList();
    }

    /** Overloads one node in such a way that two leadership transfers remove the overload. Shard 3 has little load. */
    private void overloadOneNode() {
        for (int id = 0; id < 3; id++) {
            shard(id, 10_000, "a", "b", "c");
        }
        shard(3, 1, "b", "a", "c");
    }

    private static Operation.SplitShard splitOf(int id) {
        return new Operation.SplitShard(id, 1, List.of(new SlotRange(10 * id + 5, 10 * id + 9)), null);
    }

    @Test
    void spreadingWaitsWhileTheLoadChanges() {
        overloadOneNode();
        assertThat(planned(Rule.LOAD_BALANCE)).hasSize(2);

        changing = true;

        assertThat(planned(Rule.LOAD_BALANCE)).isEmpty();
        assertThat(Plans.describe(plan())).contains("the loads are not known yet");
    }

    @Test
    void aRunningSplitDelaysSpreadingForALimitedTime() {
        overloadOneNode();
        running.add(new RunningOperation(1, splitOf(3), NOW - 4_999));
        assertThat(planned(Rule.LOAD_BALANCE)).isEmpty();

        running.set(0, new RunningOperation(1, splitOf(3), NOW - 5_000));
        assertThat(planned(Rule.LOAD_BALANCE)).hasSize(2);
    }

    @Test
    void aReportFromBeforeASplitDelaysSpreadingForALimitedTime() {
        overloadOneNode();
        stampSplit(3, NOW - 1_000);
        assertThat(planned(Rule.LOAD_BALANCE)).hasSize(2);

        report(3, 1, 20);
        assertThat(planned(Rule.LOAD_BALANCE)).isEmpty();
        loads.remove(3);
        assertThat(planned(Rule.LOAD_BALANCE)).isEmpty();

        stampSplit(3, NOW - 5_000);
        assertThat(planned(Rule.LOAD_BALANCE)).hasSize(2);
    }

    @Test
    void anElectionDelaysSpreadingButAShardWithoutAQuorumDoesNot() {
        overloadOneNode();
        shard(4, 2_000, "c", "d", "e");
        shards.put(4, SimulatedCluster.led(shards.get(4), null, null));
        assertThat(planned(Rule.LOAD_BALANCE)).isEmpty();

        nodes.put("d", Nodes.with(nodes.get("d"), NodeState.Liveness.DOWN, 0));
        nodes.put("e", Nodes.with(nodes.get("e"), NodeState.Liveness.DOWN, 0));
        assertThat(planned(Rule.LOAD_BALANCE)).hasSize(2);
    }

    @Test
    void repeatedTransfersOfOneShardUseUpTheBudgetAndNoSplitReplacesThem() {
        overloadOneNode();
        for (int i = 0; i < 3 * settings.budgets().transfersPerNodeAndMinute(); i++) {
            spreading.add(new CatalogView.Spreading(new Operation.TransferLeader(3, 1, "a", "b"), NOW - 59_000));
        }
        assertThat(plan().operations()).isEmpty();

        spreading.replaceAll(old -> new CatalogView.Spreading(old.operation(), NOW - 60_000));
        assertThat(planned(Rule.LOAD_BALANCE)).hasSize(2);
    }

    @Test
    void aPassPlansOnlyALimitedNumberOfMovesThatCannotStart() {
        settings = settings.withReplicationFactor(1);
        nodes.put("b", Nodes.active("b", ""));
        for (int id = 0; id < 500; id++) {
            shard(id, 100, "a");
        }

        assertThat(plan().notDone())
                .filteredOn(entry -> entry.rule() == Rule.LOAD_BALANCE)
                .singleElement()
                .satisfies(delayed -> assertThat(delayed.count()).isLessThan(100));
    }

    @Test
    void withoutAutomationThePlanSaysHowTheLoadWouldBeSpread() {
        shard(0, 30_000, "a", "b", "c");
        settings = settings.with(AutomationSwitches.OFF);

        assertThat(plan().operations()).isEmpty();
        assertThat(Plans.describe(plan())).contains("allowed it, the planner would split");
    }

    @Test
    void aNodeThatIsBusyWithOtherWorkDoesNotMakeNodesOnOneMachineShiftLoad() {
        overloadOneNode();
        shard(4, 0, "d", "b", "c");
        use.putAll(Map.of("a", 0.81, "b", 0.79, "c", 0.79, "d", 1.0));
        assertThat(planned(Rule.LOAD_BALANCE)).isEmpty();

        use.put("a", 1.0);
        assertThat(planned(Rule.LOAD_BALANCE)).isNotEmpty();
    }

    @Test
    void aSmallImbalanceOfLeadershipsIsNotCorrectedOnSaturatedNodes() {
        for (int id = 0; id < 30; id++) {
            String leader = id < 12 ? "a" : id < 21 ? "b" : "c";
            shard(id, 1_000, leader, leader.equals("a") ? "b" : "a", leader.equals("c") ? "b" : "c");
        }
        use.putAll(Map.of("a", 0.5, "b", 0.5, "c", 0.5));
        assertThat(planned(Rule.LEADER_BALANCE)).isNotEmpty();

        use.put("a", 0.9);
        assertThat(planned(Rule.LEADER_BALANCE)).isEmpty();

        use.putAll(Map.of("a", 0.5, "b", 0.9, "c", 0.9));
        assertThat(planned(Rule.LEADER_BALANCE)).isEmpty();
    }

    @Test
    void replicasAreNotEvenedOutWhileAHotSpotIsAboutToBeSpread() {
        overloadOneNode();
        for (int id = 4; id < 16; id++) {
            shard(id, 0, "d", "e", "f");
        }
        changing = true;
        nodes.keySet().forEach(node -> use.put(node, node.equals("a") ? 1.0 : 0.1));
        assertThat(planned(Rule.COUNT_BALANCE)).isEmpty();

        nodes.put("new", Nodes.active("new", ""));
        assertThat(planned(Rule.COUNT_BALANCE)).isNotEmpty();
        nodes.remove("new");

        for (int id = 0; id < 3; id++) {
            report(id, 0, 10);
        }
        assertThat(planned(Rule.COUNT_BALANCE)).isNotEmpty();
    }

    @Test
    void spreadingEndsWithoutMovesForASmallGain() {
        settings = settings.withReplicationFactor(1);
        use.putAll(Map.of("a", 1.0, "b", 1.0, "c", 1.0));
        spreading.add(new CatalogView.Spreading(new Operation.MoveReplica(1, 1, "b", "a"), NOW - 3_000));
        shard(0, 9_200, "a");
        shard(1, 2_000, "a");
        shard(2, 8_600, "b");
        shard(3, 10_200, "c");
        assertThat(planned(Rule.LOAD_BALANCE)).isEmpty();

        report(0, 9_700, 10);
        report(2, 8_100, 10);
        assertThat(planned(Rule.LOAD_BALANCE)).containsExactly(new Operation.MoveReplica(1, 1, "a", "b"));
    }

    /** Creates the given number of shards. The first three shards get almost all of the load. */
    private void leaveShardsBehind(int count) {
        shard(0, 10_000, "a", "b", "c");
        shard(1, 10_000, "b", "a", "c");
        shard(2, 10_000, "c", "a", "b");
        for (int id = 3; id < count; id++) {
            shard(id, 10, "a", "b", "c");
        }
    }

    @Test
    void shardsThatHotSpotsLeftBehindAreMergedEarlyDownToALimit() {
        leaveShardsBehind(27);
        spreading.add(new CatalogView.Spreading(splitOf(0), NOW - 20_000));

        assertThat(planned(Rule.MERGE))
                .containsExactly(new Operation.MergeShards(3, 1, 4, 1), new Operation.MergeShards(5, 1, 6, 1));
    }

    @Test
    void anEarlyMergeSparesShardsThatAreNewOrLoadedOrWithoutAReport() {
        leaveShardsBehind(26);
        spreading.add(new CatalogView.Spreading(splitOf(0), NOW - 20_000));
        stampSplit(4, NOW - 59_000);
        report(6, 1_500, 10);
        loads.remove(8);

        assertThat(planned(Rule.MERGE)).containsExactly(new Operation.MergeShards(9, 1, 10, 1));
    }

    @Test
    void theShardsOfAnOperatorAreNotMergedEarlyWhileThePlannerAddsNoShards() {
        leaveShardsBehind(40);
        spreading.add(new CatalogView.Spreading(new Operation.TransferLeader(1, 1, "a", "b"), NOW - 20_000));

        assertThat(planned(Rule.MERGE)).isEmpty();
    }

    @Test
    void leadershipsThatNeverPassToAnotherNodeCauseFewSplits() {
        SimulatedCluster cluster = new SimulatedCluster(1, 256, settings);
        List.of("a", "b", "c").forEach(node -> cluster.addNode(node, ""));
        cluster.form(1, 1 << 20);
        Arrays.fill(cluster.slotOps, 100);
        for (int second = 0; second < 200; second++) {
            cluster.step();
            cluster.pending.replaceAll(one -> {
                Operation operation = one.running.operation();
                if (operation instanceof Operation.SplitShard split) {
                    operation = new Operation.SplitShard(split.shard(), split.epoch(), split.childSlots(), null);
                }
                return new SimulatedCluster.Pending(
                        new RunningOperation(one.running.id(), operation, one.running.startedMillis()),
                        one.halfway,
                        one.end,
                        operation instanceof Operation.TransferLeader);
            });
        }

        assertThat(cluster.shards).as(cluster.counts.toString()).hasSizeBetween(2, 6);
    }
}
