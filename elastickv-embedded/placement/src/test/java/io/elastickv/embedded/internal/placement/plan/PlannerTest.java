package io.elastickv.embedded.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.CatalogView;
import io.elastickv.embedded.internal.placement.plan.model.HotKey;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.RunningOperation;
import io.elastickv.embedded.internal.placement.plan.model.ShardLoad;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests each rule of the planner separately. */
final class PlannerTest {

    private static final long NOW = 10_000_000;
    private static final long MIB = 1 << 20;

    private final List<NodeState> nodes = new ArrayList<>();
    private final List<ShardState> shards = new ArrayList<>();
    private final List<RunningOperation> running = new ArrayList<>();
    private final Map<Integer, ShardLoad> loads = new HashMap<>();
    private Set<String> slow = Set.of();
    private long shardBytes = 10 * MIB;
    private PlanSettings settings = PlanSettings.DEFAULT;

    private void nodes(String... names) {
        for (String name : names) {
            nodes.add(Nodes.active(name, ""));
        }
    }

    private void change(String name, NodeState state) {
        nodes.replaceAll(node -> node.name().equals(name) ? state : node);
    }

    private void down(String name, long forMillis) {
        change(name, Nodes.with(Nodes.active(name, ""), NodeState.Liveness.DOWN, NOW - forMillis));
    }

    private ShardState shard(int id, String... replicas) {
        ShardState shard = new ShardState(
                id,
                1,
                List.of(new SlotRange(id * 100, id * 100 + 99)),
                java.util.Arrays.stream(replicas).map(ReplicaState::voter).toList(),
                replicas[0],
                replicas[0],
                shardBytes,
                List.of(),
                ShardStamps.NONE);
        shards.add(shard);
        return shard;
    }

    private void load(int id, double... ofSlots) {
        int[] slots = new int[ofSlots.length];
        double sum = 0;
        for (int i = 0; i < slots.length; i++) {
            slots[i] = id * 100 + i;
            sum += ofSlots[i];
        }
        loads.put(id, new ShardLoad(sum, sum, 0, 0, 0, SlotLoads.of(slots, ofSlots), List.of(), ShardLoad.NOT_COLD));
    }

    private Plan plan() {
        CatalogView view = new CatalogView(nodes, shards, running, List.of(), settings, true);
        Plan plan = Planner.plan(view, new Loads(loads).withSlow(slow), NOW);
        PlanChecker.check(view, plan, NOW);
        return plan;
    }

    private List<Operation> operations() {
        return plan().operations().stream().map(Plan.Step::operation).toList();
    }

    @Test
    void nothingMovesWithinTheGracePeriod() {
        nodes("a", "b", "c", "d");
        shard(1, "a", "b", "c");
        down("c", settings.graceMillis() - 1);
        assertThat(operations()).isEmpty();
    }

    @Test
    void aNodeBeyondTheGracePeriodIsReplaced() {
        nodes("a", "b", "c", "d");
        shard(1, "a", "b", "c");
        down("c", settings.graceMillis());
        assertThat(operations()).containsExactly(new Operation.ReplaceDeadReplica(1, 1, "c", "d"));
        assertThat(plan().operations().get(0).reason()).contains("300 s", "2 of 3");
    }

    @Test
    void aSlowNodeGetsNeitherLeadershipsNorLoad() {
        nodes("a", "b", "c");
        for (int id = 0; id < 6; id += 2) {
            shard(id, "a", "b", "c");
            shard(id + 1, "b", "a", "c");
        }
        assertThat(operations()).isNotEmpty();
        slow = Set.of("c");
        assertThat(operations()).isEmpty();
        shards.forEach(shard -> load(shard.id(), 5_000, 5_000));
        assertThat(operations()).isEmpty();
        slow = Set.of();
        assertThat(operations()).isNotEmpty();
    }

    @Test
    void aSlowNodeDoesNotMakeTheOthersSeemOverloaded() {
        nodes("a", "b", "c");
        slow = Set.of("c");
        for (int id = 0; id < 40; id += 2) {
            shard(id, "a", "b", "c");
            load(id, 530, 530);
            shard(id + 1, "b", "a", "c");
            load(id + 1, 470, 470);
        }
        assertThat(operations()).isEmpty();
        shards.stream().filter(shard -> shard.id() % 2 == 0).forEach(shard -> load(shard.id(), 900, 900));
        assertThat(operations()).isNotEmpty();
    }

    @Test
    void aSlowNodeIsTheLastChoiceInADrain() {
        nodes("a", "b", "c");
        shard(1, "a", "b", "c");
        change("a", Nodes.with(Nodes.active("a", ""), NodeState.Lifecycle.DRAINING));
        slow = Set.of("b");
        assertThat(operations()).containsExactly(new Operation.TransferLeader(1, 1, "a", "c"));
        down("c", 1);
        assertThat(operations()).containsExactly(new Operation.TransferLeader(1, 1, "a", "b"));
    }

    @Test
    void aSuspectNodeIsLeftAloneHoweverLong() {
        nodes("a", "b", "c", "d");
        shard(1, "a", "b", "c");
        change("c", Nodes.with(Nodes.active("c", ""), NodeState.Liveness.SUSPECT, 0));
        assertThat(operations()).isEmpty();
    }

    @Test
    void aShardWithoutAQuorumIsLeftAndNamed() {
        nodes("a", "b", "c", "d", "e");
        shard(1, "a", "b", "c");
        down("b", settings.graceMillis());
        down("c", settings.graceMillis());
        assertThat(operations()).isEmpty();
        assertThat(plan().notDone())
                .anyMatch(not -> not.subject().equals("shard 1") && not.reason().contains("quorum"));
    }

    @Test
    void theShardWithTheFewestVotersToSpareComesFirst() {
        nodes("a", "b", "c", "d", "e", "f", "g");
        settings = settings.withReplicationFactor(5).with(new PlanSettings.Budgets(1, 1, 1, 1, Long.MAX_VALUE, 12));
        shard(1, "a", "b", "c", "f", "d");
        shard(2, "a", "b", "c", "d", "e");
        down("d", settings.graceMillis());
        down("e", settings.graceMillis());
        assertThat(operations())
                .singleElement()
                .satisfies(op -> assertThat(((Operation.OfShard) op).shard()).isEqualTo(2));
    }

    @Test
    void aHigherReplicationFactorAddsAndALowerOneRemoves() {
        nodes("a", "b", "c", "d");
        shard(1, "a", "b", "c");
        settings = settings.withReplicationFactor(4);
        assertThat(operations()).containsExactly(new Operation.AddReplica(1, 1, "d"));
        settings = settings.withReplicationFactor(2);
        assertThat(operations()).singleElement().isInstanceOf(Operation.RemoveReplica.class);
        assertThat(operations()).doesNotContain(new Operation.RemoveReplica(1, 1, "a"));
    }

    @Test
    void aSurplusReplicaIsNotRemovedWhereItIsNeededForTheQuorum() {
        nodes("a", "b", "c", "d");
        shard(1, "a", "b", "c", "d");
        down("c", 1000);
        // The planner must remove the unresponsive replica c. Removing a healthy replica would also leave a quorum (two
        // of three), but would be the wrong choice.
        assertThat(operations()).containsExactly(new Operation.RemoveReplica(1, 1, "c"));
    }

    @Test
    void aLearnerLeftBehindIsPromotedIfNeededAndRemovedIfNot() {
        nodes("a", "b", "c", "d");
        ShardState two = shard(1, "a", "b");
        shards.set(0, SimulatedCluster.replicas(two, null, new ReplicaState("d", false, false)));
        assertThat(operations()).containsExactly(new Operation.AddReplica(1, 2, "d"));
        ShardState three = SimulatedCluster.replicas(shards.get(0), null, ReplicaState.voter("c"));
        shards.set(0, three);
        assertThat(operations()).containsExactly(new Operation.RemoveReplica(1, 3, "d"));
    }

    @Test
    void replacementsGoWhereTheZoneIsFree() {
        nodes.add(Nodes.active("a", "x"));
        nodes.add(Nodes.active("b", "y"));
        nodes.add(Nodes.active("c", "z"));
        nodes.add(Nodes.active("d", "x"));
        nodes.add(Nodes.active("e", "z"));
        shard(1, "a", "b", "c");
        change("c", Nodes.with(Nodes.active("c", "z"), NodeState.Liveness.DOWN, 0));
        assertThat(operations()).containsExactly(new Operation.ReplaceDeadReplica(1, 1, "c", "e"));
    }

    @Test
    void twoReplicasInAZoneAreSpreadOnceThereIsAThirdZone() {
        nodes.add(Nodes.active("a", "x"));
        nodes.add(Nodes.active("b", "y"));
        nodes.add(Nodes.active("c", "y"));
        shard(1, "c", "b", "a");
        assertThat(operations()).isEmpty();
        nodes.add(Nodes.active("d", "z"));
        assertThat(operations()).containsExactly(new Operation.MoveReplica(1, 1, "b", "d"));
    }

    @Test
    void aDrainHandsOverLeadershipsBeforeReplicasMoveAndThenReleasesTheNode() {
        nodes("a", "b", "c", "d");
        shard(1, "a", "b", "c");
        shard(2, "b", "a", "c");
        change("a", Nodes.with(Nodes.active("a", ""), NodeState.Lifecycle.DRAINING));
        assertThat(operations()).singleElement().isInstanceOf(Operation.TransferLeader.class);
        shards.set(0, SimulatedCluster.led(shards.get(0), "c", "c"));
        assertThat(operations())
                .containsExactlyInAnyOrder(
                        new Operation.MoveReplica(1, 1, "a", "d"), new Operation.MoveReplica(2, 1, "a", "d"));
        shards.clear();
        shard(3, "b", "c", "d");
        assertThat(operations()).containsExactly(new Operation.ReleaseNode("a"));
    }

    /** The transfer can fail because the two nodes cannot reach each other. */
    @Test
    void aLeadershipThatCannotBeHandedOverDoesNotHoldUpTheRestOfADrain() {
        nodes("a", "b", "c", "d");
        shard(1, "a", "b", "c");
        shard(2, "b", "a", "c");
        change("a", Nodes.with(Nodes.active("a", ""), NodeState.Lifecycle.DRAINING));
        ShardState one = shards.get(0);
        shards.set(
                0,
                new ShardState(
                        one.id(),
                        one.epoch(),
                        one.slots(),
                        one.replicas(),
                        one.leader(),
                        one.preferredLeader(),
                        one.sizeBytes(),
                        one.relieved(),
                        ShardStamps.NONE.failed(NOW - 1)));
        assertThat(operations()).containsExactly(new Operation.MoveReplica(2, 1, "a", "d"));
    }

    @Test
    void aDrainWithTooFewOtherNodesIsNotDoneAndSaysSo() {
        nodes("a", "b", "c");
        shard(1, "b", "a", "c");
        change("a", Nodes.with(Nodes.active("a", ""), NodeState.Lifecycle.DRAINING));
        assertThat(operations()).isEmpty();
        assertThat(Plans.describe(plan())).contains("2 of 3 nodes are active, and the replication factor is 3");
    }

    @Test
    void aShardThatNoNodeCouldCarryLosesThePartThatAnotherNodeCanTake() {
        nodes("a", "b", "c");
        shard(1, "a", "b", "c");
        load(1, 1000, 1000, 1000);
        assertThat(operations()).containsExactly(new Operation.SplitShard(1, 1, List.of(new SlotRange(102, 199)), "b"));
    }

    /**
     * A node with a wrong clock has stored a timestamp far in the future. The planner must ignore that timestamp
     * instead of postponing the split of a hot shard until then.
     */
    @Test
    void aStampOfTheFarFutureCountsForNothing() {
        nodes("a", "b", "c");
        ShardState shard = shard(1, "a", "b", "c");
        load(1, 1000, 1000, 1000, 1000);
        long hour = 3_600_000;
        for (ShardStamps stamps : List.of(
                ShardStamps.NONE.split(NOW + hour),
                ShardStamps.NONE.failed(NOW + hour),
                ShardStamps.NONE.transferred(NOW + hour))) {
            shards.set(0, SimulatedCluster.stamped(shard, stamps));
            assertThat(operations()).as("%s", stamps).hasSize(1);
        }
        shards.set(0, SimulatedCluster.stamped(shard, ShardStamps.NONE.failed(NOW + 1000)));
        assertThat(operations()).isEmpty();
    }

    @Test
    void aSlotWithMoreThanHalfOfTheLoadIsIsolated() {
        nodes("a", "b", "c");
        shard(1, "a", "b", "c");
        load(1, 500, 3000, 500, 500);
        assertThat(operations()).containsExactly(new Operation.SplitShard(1, 1, List.of(new SlotRange(101, 101)), "b"));
    }

    @Test
    void aKeyWithFourFifthsOfTheLoadIsRelievedAndItsShardNotSplit() {
        nodes("a", "b", "c");
        shard(1, "a", "b", "c");
        load(1, 100, 4900, 100);
        withHotKey(0.9);
        assertThat(operations()).containsExactly(new Operation.RelieveKey(1, 1, 101, Bytes.utf8("k")));
        withHotKey(0.7);
        assertThat(operations()).singleElement().isInstanceOf(Operation.SplitShard.class);
    }

    @Test
    void aHotSpotInOneSlotOfASaturatedNodeIsExplained() {
        nodes("a", "b", "c");
        shard(1, "a", "b", "c");
        load(1, 100, 4900, 100);
        assertThat(hotSpots(0.5)).isEmpty();
        assertThat(hotSpots(1)).singleElement().asString().contains("slot 101", "one hash tag");
        withHotKey(0.9);
        assertThat(hotSpots(1)).singleElement().asString().contains("reads of one key");
        withHotKey(0.9, HotKey.Kind.QUEUE);
        assertThat(hotSpots(1)).singleElement().asString().contains("one queue");
        withHotKey(0.9, HotKey.Kind.LOCK);
        assertThat(hotSpots(1)).singleElement().asString().contains("one lock");
        assertThat(operations()).noneMatch(Operation.RelieveKey.class::isInstance);

        load(1, 2000, 2000, 2000);
        assertThat(hotSpots(1)).isEmpty();
    }

    private Plan planWithUses(double a, double b, double c) {
        CatalogView view = new CatalogView(nodes, shards, running, List.of(), settings, true);
        return Planner.plan(view, new Loads(loads, Map.of("a", a, "b", b, "c", c)), NOW);
    }

    private List<String> hotSpots(double use) {
        return planWithUses(use, 0.2, 0.2).notDone().stream()
                .filter(skipped -> skipped.rule() == Rule.HOT_SPOT)
                .map(Plan.NotDone::reason)
                .toList();
    }

    @Test
    void leadersAreEvenedOutByASplitOnlyIfSomeNodeIsSaturated() {
        nodes("a", "b", "c");
        List<String> leaders = List.of("a", "a", "b", "c");
        for (int id = 0; id < leaders.size(); id++) {
            String leader = leaders.get(id);
            shard(
                    id,
                    Stream.concat(Stream.of(leader), Stream.of("a", "b", "c"))
                            .distinct()
                            .toArray(String[]::new));
            load(id, 1000, 1000, 1000, 1000);
        }
        assertThat(planWithUses(0.3, 0.3, 0.3).operations()).isEmpty();
        assertThat(planWithUses(0.3, 0.9, 0.3).operations())
                .singleElement()
                .matches(step -> step.operation() instanceof Operation.SplitShard);
    }

    private void withHotKey(double share) {
        withHotKey(share, HotKey.Kind.KEY);
    }

    private void withHotKey(double share, HotKey.Kind kind) {
        ShardLoad load = loads.get(1);
        HotKey key = new HotKey(101, Bytes.utf8("k"), share, kind);
        loads.put(
                1,
                new ShardLoad(
                        load.opsPerSecond(),
                        load.opsPerSecond(),
                        load.writesPerSecond(),
                        0,
                        0,
                        load.slots(),
                        List.of(key),
                        ShardLoad.NOT_COLD));
    }

    private void shardWithRelievedKey() {
        ShardState shard = shard(1, "a", "b", "c");
        RelievedKey relieved = new RelievedKey(101, Bytes.utf8("k"));
        shards.set(
                0,
                new ShardState(
                        1, 1, shard.slots(), shard.replicas(), "a", "a", MIB, List.of(relieved), ShardStamps.NONE));
    }

    @Test
    void aRelievedKeyIsLeftSoUntilItsShareHasClearlyFallen() {
        nodes("a", "b", "c");
        shardWithRelievedKey();
        load(1, 100, 4900, 100);
        withHotKey(0.6);
        assertThat(operations()).isEmpty();
        withHotKey(0.4);
        assertThat(operations()).containsExactly(new Operation.EndRelief(1, 1, 101, Bytes.utf8("k")));
    }

    @Test
    void theReliefThatAnOlderDriverGaveToAQueueEnds() {
        nodes("a", "b", "c");
        shardWithRelievedKey();
        load(1, 100, 4900, 100);
        withHotKey(0.9, HotKey.Kind.QUEUE);
        assertThat(operations()).containsExactly(new Operation.EndRelief(1, 1, 101, Bytes.utf8("k")));
    }

    /**
     * Only the reads of a hot key are spread over the replicas. The key's writes still go to the leader, so the
     * leader's node stays busy and must not lead additional shards.
     */
    @Test
    void onlyTheReadsOfARelievedKeyAreSpread() {
        nodes("a", "b", "c");
        shardWithRelievedKey();
        shard(2, "a", "b", "c");
        load(2, 150, 150);
        HotKey key = new HotKey(101, Bytes.utf8("k"), 1);
        SlotLoads slot = SlotLoads.of(new int[] {101}, new double[] {5000});
        loads.put(1, new ShardLoad(5000, 5000, 0, 0, 0, slot, List.of(key), ShardLoad.NOT_COLD));
        assertThat(operations()).isEmpty();
        loads.put(1, new ShardLoad(5000, 5000, 4000, 0, 0, slot, List.of(key), ShardLoad.NOT_COLD));
        assertThat(operations()).singleElement().isInstanceOf(Operation.TransferLeader.class);
    }

    @Test
    void whatATransferSolvesIsNotSplit() {
        nodes("a", "b", "c");
        for (int i = 1; i <= 3; i++) {
            shard(i, "a", "b", "c");
            load(i, 1000, 1000);
        }
        assertThat(operations()).hasSize(2).allMatch(op -> op instanceof Operation.TransferLeader);
    }

    @Test
    void aTransferThatGainsNextToNothingIsNotDone() {
        nodes("a", "b", "c");
        settings = settings.withReplicationFactor(2);
        shard(1, "a", "b");
        shard(2, "b", "c");
        shard(3, "c", "b");
        shard(4, "a", "b");
        load(1, 1000);
        load(2, 980);
        load(3, 720);
        load(4, 300);
        // A leadership transfer would barely help: node a now carries 1.3 times the mean load, and afterwards node b
        // would carry 1.28 times the mean load.
        assertThat(operations()).noneMatch(op -> op instanceof Operation.TransferLeader);
        load(2, 700);
        assertThat(operations()).contains(new Operation.TransferLeader(4, 1, "a", "b"));
    }

    /**
     * An overloaded node must not transfer the leadership of idle shards. The transfers would remove almost no load,
     * but would disrupt the callers of those shards.
     */
    @Test
    void aNodeThatFollowsAHotShardDoesNotHandOverIdleOnes() {
        nodes("a", "b", "c", "d", "e");
        shard(1, "a", "b", "c");
        SlotLoads slots = SlotLoads.of(new int[] {100, 101}, new double[] {500, 500});
        loads.put(1, new ShardLoad(1000, 1000, 1000, 0, 6_000_000, slots, List.of(), ShardLoad.NOT_COLD));
        shard(2, "b", "d", "e");
        load(2, 1);
        shard(3, "c", "d", "e");
        load(3, 1);
        assertThat(operations())
                .isNotEmpty()
                .allSatisfy(operation ->
                        assertThat(((Operation.OfShard) operation).shard()).isEqualTo(1));
    }

    @Test
    void withinTheBandNothingHappens() {
        nodes("a", "b", "c");
        shard(1, "a", "b", "c");
        shard(2, "b", "a", "c");
        shard(3, "c", "a", "b");
        load(1, 600, 600);
        load(2, 500, 500);
        load(3, 400, 400);
        assertThat(operations()).isEmpty();
    }

    /** One node leads 4 of 13 equal shards, and the other nodes lead 3 each. */
    @Test
    void whatWholeShardsCannotEvenOutAPieceOfOneDoes() {
        nodes("a", "b", "c", "d");
        for (int i = 0; i < 13; i++) {
            List<String> names = new ArrayList<>(List.of("a", "b", "c", "d"));
            Collections.rotate(names, -i);
            shard(i, names.get(0), names.get(1), names.get(2));
            load(i, 100, 100, 100, 100);
        }
        assertThat(operations()).containsExactly(new Operation.SplitShard(0, 1, List.of(new SlotRange(2, 99)), "b"));
        assertThat(Plans.describe(plan()))
                .contains("a carries 1.23 times the mean load that nodes serve as leaders, b carries 0.92", "50 %");
        shards.set(0, SimulatedCluster.stamped(shards.get(0), ShardStamps.NONE.transferred(NOW - 1000)));
        assertThat(operations())
                .as("another one than that which was moved")
                .singleElement()
                .satisfies(op -> assertThat(((Operation.OfShard) op).shard()).isEqualTo(4));
        running.add(new RunningOperation(1, new Operation.TransferLeader(12, 1, "a", "b"), NOW));
        assertThat(operations()).as("while anything else is going on").isEmpty();
    }

    @Test
    void aShardThatWasJustMovedIsLeftAlone() {
        nodes("a", "b", "c");
        for (int i = 1; i <= 3; i++) {
            shard(i, "a", "b", "c");
            load(i, 1000, 1000);
        }
        shards.replaceAll(shard -> SimulatedCluster.stamped(shard, ShardStamps.NONE.transferred(NOW - 1000)));
        assertThat(operations()).noneMatch(op -> op instanceof Operation.TransferLeader);
    }

    @Test
    void aShardWhoseOperationFailedIsLeftAloneForAWhile() {
        nodes("a", "b", "c", "d");
        shards.set(0, SimulatedCluster.stamped(shardOn("a", "b", "c"), ShardStamps.NONE.failed(NOW - 1000)));
        down("c", settings.graceMillis());
        assertThat(operations()).isEmpty();
        shards.set(0, SimulatedCluster.stamped(shards.get(0), ShardStamps.NONE.failed(NOW - 60_000)));
        assertThat(operations()).hasSize(1);
    }

    private ShardState shardOn(String... replicas) {
        return shard(1, replicas);
    }

    @Test
    void aShardWithARunningOperationIsLeftAlone() {
        nodes("a", "b", "c", "d");
        shard(1, "a", "b", "c");
        down("c", settings.graceMillis());
        running.add(new RunningOperation(1, new Operation.ReplaceDeadReplica(1, 1, "c", "d"), NOW));
        assertThat(operations()).isEmpty();
    }

    @Test
    void whatRunsIsExpectedToSucceed() {
        nodes("a", "b", "c");
        shard(1, "a", "b", "c");
        shard(2, "a", "b", "c");
        load(1, 1000, 1000);
        load(2, 1000, 1000);
        running.add(new RunningOperation(1, new Operation.TransferLeader(1, 1, "a", "b"), NOW));
        assertThat(operations()).noneMatch(op -> op instanceof Operation.TransferLeader);
    }

    @Test
    void aLoadThatIsNotThereToStayMovesNoLargeShard() {
        nodes("a", "b", "c", "d", "e");
        shardBytes = 100 * MIB;
        for (int i = 1; i <= 6; i++) {
            shard(i, "a", "b", "c");
            loads.put(i, new ShardLoad(1000, 1000, 0, 0, 200_000, SlotLoads.UNKNOWN, List.of(), ShardLoad.NOT_COLD));
        }
        assertThat(plan().operations()).anyMatch(PlannerTest::movesForLoad);
        for (int i = 10; i <= 15; i++) {
            // These shards have a steady load and are on other nodes.
            shard(i, "d", "e", "c");
            loads.put(i, new ShardLoad(10, 1000, 0, 0, 2_000, SlotLoads.UNKNOWN, List.of(), ShardLoad.NOT_COLD));
        }
        loads.replaceAll((i, load) -> i >= 10
                ? load
                : new ShardLoad(1000, 10, 0, 0, 200_000, SlotLoads.UNKNOWN, List.of(), ShardLoad.NOT_COLD));
        assertThat(plan().operations()).noneMatch(PlannerTest::movesForLoad);
    }

    private static boolean movesForLoad(Plan.Step step) {
        return step.rule() == Rule.LOAD_BALANCE && step.operation() instanceof Operation.MoveReplica;
    }

    @Test
    void coldNeighboursAreMergedAfterTheyWereMadeEqual() {
        nodes("a", "b", "c", "d");
        settings = settings.with(new PlanSettings.Merging(60_000, 10, 100 * MIB, 1));
        cold(shard(1, "a", "b", "c"), NOW - 60_000);
        cold(shard(2, "a", "b", "d"), NOW - 60_000);
        assertThat(operations()).contains(new Operation.MoveReplica(2, 1, "d", "c"));
        shards.remove(1);
        cold(shard(2, "b", "a", "c"), NOW - 60_000);
        assertThat(operations()).contains(new Operation.TransferLeader(2, 1, "b", "a"));
        shards.remove(1);
        cold(shard(2, "a", "b", "c"), NOW - 60_000);
        assertThat(operations()).contains(new Operation.MergeShards(1, 1, 2, 1));
        cold(shards.get(1), NOW - 59_999);
        assertThat(operations()).noneMatch(op -> op instanceof Operation.MergeShards);
    }

    /**
     * A shard that is being prepared for a merge must keep replicas in all its zones. Otherwise, the rule that spreads
     * replicas over zones would keep undoing the preparatory moves.
     */
    @Test
    void aShardThatIsToBeMergedStaysInAllItsZones() {
        for (String name : List.of("a1", "b1", "c1", "a2", "b2", "c2")) {
            nodes.add(Nodes.active(name, name.substring(0, 1)));
        }
        settings = settings.with(new PlanSettings.Merging(60_000, 10, 100 * MIB, 1));
        ShardState one = shard(1, "a1", "b1", "c1");
        ShardState two = shard(2, "a2", "b2", "c2");
        for (int i = 0; i < 3; i++) {
            cold(one, NOW - 60_000);
            cold(two, NOW - 60_000);
            Operation.MoveReplica move = operations().stream()
                    .filter(Operation.MoveReplica.class::isInstance)
                    .map(Operation.MoveReplica.class::cast)
                    .findFirst()
                    .orElseThrow();
            assertThat(move.from().charAt(0)).isEqualTo(move.to().charAt(0));
            String[] replicas = two.replicas().stream()
                    .map(replica -> replica.node().equals(move.from()) ? move.to() : replica.node())
                    .toArray(String[]::new);
            shards.remove(1);
            two = shard(2, replicas);
        }
        assertThat(two.replicas()).extracting(ReplicaState::node).containsExactly("a1", "b1", "c1");
    }

    @Test
    void whereThereAreFewerNodesThanReplicasAreWantedShardsAreMergedAsWell() {
        nodes("a", "b");
        settings = settings.with(new PlanSettings.Merging(60_000, 10, 100 * MIB, 1));
        cold(shard(1, "a", "b"), NOW - 60_000);
        cold(shard(2, "a", "b"), NOW - 60_000);
        assertThat(operations()).containsExactly(new Operation.MergeShards(1, 1, 2, 1));
    }

    private void cold(ShardState shard, long since) {
        loads.put(shard.id(), new ShardLoad(0, 0, 0, 0, 0, SlotLoads.UNKNOWN, List.of(), since));
    }

    @Test
    void leadersReturnToWhereTheyArePreferred() {
        nodes("a", "b", "c");
        ShardState shard = shard(1, "a", "b", "c");
        shard(2, "b", "a", "c");
        shards.set(0, SimulatedCluster.led(shard, "b", "a"));
        assertThat(operations()).containsExactly(new Operation.TransferLeader(1, 1, "b", "a"));
    }

    @Test
    void withoutLoadReplicasAreCounted() {
        nodes("a", "b", "c", "d");
        for (int i = 0; i < 8; i++) {
            shard(
                    i,
                    List.of("a", "b", "c").get(i % 3),
                    List.of("b", "c", "a").get(i % 3),
                    List.of("c", "a", "b").get(i % 3));
        }
        assertThat(plan().operations()).isNotEmpty().allMatch(step -> step.rule() == Rule.COUNT_BALANCE);
        assertThat(plan().operations().get(0).reason()).contains("has 8 replicas", "d has 0", "the mean is 6.0");
    }

    @Test
    void emptyNodesGetReplicasEvenOfAFew() {
        nodes("a", "b", "c", "d", "e");
        shard(1, "a", "b", "c");
        shard(2, "b", "c", "a");
        shard(3, "c", "a", "b");
        assertThat(operations())
                .extracting(operation -> ((Operation.MoveReplica) operation).to())
                .contains("d", "e");
    }

    @Test
    void theKillSwitchStopsAllAndStillSaysWhatWouldBeDone() {
        nodes("a", "b", "c", "d");
        shard(1, "a", "b", "c");
        load(1, 1000, 1000);
        shard(2, "a", "b", "d");
        down("d", settings.graceMillis());
        settings = settings.with(AutomationSwitches.OFF);
        assertThat(operations()).isEmpty();
        assertThat(Plans.describe(plan()))
                .contains(
                        "automation is OFF",
                        "of shard 1 into a new shard",
                        "replica of shard 2 on d with a replica on c");
        settings = settings.with(AutomationSwitches.REPAIRS);
        assertThat(operations()).containsExactly(new Operation.ReplaceDeadReplica(2, 1, "d", "c"));
    }

    @Test
    void aNodeThatRefusedOrIsFullOrJoinsIsNoTarget() {
        nodes("a", "b", "c");
        shard(1, "a", "b", "c");
        down("c", settings.graceMillis());
        NodeState d = Nodes.active("d", "");
        nodes.add(Nodes.with(d, NodeState.Lifecycle.JOINING));
        assertThat(operations()).isEmpty();
        change("d", Nodes.active("d", "", MIB, ShardStamps.NEVER));
        assertThat(operations()).isEmpty();
        change("d", Nodes.active("d", "", 100 * MIB, NOW - 1000));
        assertThat(operations()).isEmpty();
        change("d", Nodes.active("d", "", 100 * MIB, NOW - 60_000));
        assertThat(operations()).hasSize(1);
    }

    /**
     * A node that recently refused a replica must be chosen last. Without this rule, the planner would keep choosing a
     * node that is healthy but cannot reach the shard's leader.
     */
    @Test
    void aNodeThatRefusedNotLongAgoIsTheLastChoice() {
        nodes("a", "b", "c", "d", "e");
        shard(1, "a", "b", "c");
        shard(2, "e", "a", "b");
        down("c", settings.graceMillis());
        assertThat(operations()).containsExactly(new Operation.ReplaceDeadReplica(1, 1, "c", "d"));
        change("d", Nodes.active("d", "", Long.MAX_VALUE, NOW - 30_000));
        assertThat(operations()).contains(new Operation.ReplaceDeadReplica(1, 1, "c", "e"));
        change("d", Nodes.active("d", "", Long.MAX_VALUE, NOW - 300_000));
        assertThat(operations()).containsExactly(new Operation.ReplaceDeadReplica(1, 1, "c", "d"));
    }

    @Test
    void theOrderOfTheInputsDoesNotMatter() {
        nodes("a", "b", "c", "d", "e");
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 30; i++) {
            List<String> names = new ArrayList<>(List.of("a", "b", "c", "d"));
            Collections.rotate(names, random.nextInt(4));
            shard(i, names.get(0), names.get(1), names.get(2));
            load(i, random.nextInt(2000), random.nextInt(2000), random.nextInt(2000));
        }
        Plan expected = plan();
        assertThat(expected.operations()).isNotEmpty();
        for (int i = 0; i < 5; i++) {
            Collections.shuffle(nodes, new java.util.Random(i));
            Collections.shuffle(shards, new java.util.Random(i));
            assertThat(plan()).isEqualTo(expected);
        }
    }

    /**
     * Creates six shards with equal load on three nodes, all split {@code agoMillis} ago. Each letter of
     * {@code leaders} names the leader of one shard.
     */
    private void splitShards(String leaders, long agoMillis, long bytes) {
        shards.clear();
        for (int id = 0; id < leaders.length(); id++) {
            ShardState plain = shard(id, "a", "b", "c");
            String leader = leaders.substring(id, id + 1);
            shards.set(
                    id,
                    new ShardState(
                            id,
                            1,
                            plain.slots(),
                            plain.replicas(),
                            leader,
                            leader,
                            bytes,
                            List.of(),
                            ShardStamps.NONE.split(NOW - agoMillis)));
            load(id, 500, 500);
        }
    }

    @Test
    void aSplitThatHasSpreadNothingForLongIsUndone() {
        nodes("a", "b", "c");
        long longAgo = settings.merging().coldMillis();
        splitShards("abbcca", longAgo, MIB);
        assertThat(operations()).as("one at a time").containsExactly(new Operation.MergeShards(1, 1, 2, 1));

        Loads busy = new Loads(loads, Map.of("a", 0.5, "b", 0.5, "c", 0.5));
        assertThat(Planner.plan(new CatalogView(nodes, shards, running, List.of(), settings, true), busy, NOW)
                        .operations())
                .as("one event loop might not do for both")
                .isEmpty();
        splitShards("abcabc", longAgo, MIB);
        assertThat(operations()).as("neighbours have other leaders").isEmpty();
        splitShards("abbcca", longAgo - 1, MIB);
        assertThat(operations()).as("too early").isEmpty();
        splitShards("abbcca", longAgo, 100 * MIB);
        assertThat(operations()).as("too much to move under load").isEmpty();
    }
}
