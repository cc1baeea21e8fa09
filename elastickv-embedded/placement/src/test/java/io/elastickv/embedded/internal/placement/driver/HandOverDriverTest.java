package io.elastickv.embedded.internal.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogStateTest;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.HandOverRule;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.HandOverTerms;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how the placement driver handles the start, the stop and the crash of disposable nodes. */
class HandOverDriverTest {

    private static final long GRACE_MILLIS = 5_000;

    private DriverRig rig = cluster(3, 4);
    private int started;

    private static DriverRig cluster(int nodes, int shards) {
        DriverRig rig = DriverRig.of(nodes, shards);
        rig.world.disposableGraceMillis = GRACE_MILLIS;
        rig.round();
        return rig;
    }

    @ParameterizedTest
    @EnumSource
    void theClusterShrinksToOneNodeAndGrowsAgain(AutomationSwitches automation) {
        rig.request(new PlacementRequest.SetAutomation(automation));
        stop("n1", "n2");
        assertAllGroupsAreOn("n3");

        String second = start();
        String third = start();
        rig.settle(100, 8);
        assertAllGroupsAreOn("n3", second, third);
        rig.check();
    }

    @Test
    void aStopAfterTheSuccessorIsReadyCopiesOnlyTheCatalog() {
        String successor = start();
        rig.begun.clear();
        stop("n1");

        assertThat(rig.begun)
                .filteredOn(begun -> begun.operation() instanceof Operation.OfReplicas change && change.adds() != null)
                .singleElement()
                .satisfies(begun -> assertThat(begun.operation().groups()).containsExactly(Catalog.GROUP));
        assertAllGroupsAreOn("n2", "n3", successor);
    }

    @Test
    void aDriverThatNoLongerLeadsDrainsNobody() {
        long revision = rig.driver.state().revision();

        assertThatThrownBy(
                        () -> rig.driver.request(new PlacementRequest.Drain("n2"), rig.clock(rig.driver), () -> false))
                .isInstanceOf(CatalogException.class);

        assertThat(rig.driver.state().revision()).isEqualTo(revision);
    }

    @Test
    void aLearnerCannotBeMovedToItsOwnNode() {
        String newcomer = start();
        rig.world.groups.get(0).replicas.put(newcomer, new FakeWorld.Replica(false));
        rig.world.tick(1);

        assertThat(rig.refused(new PlacementRequest.Move(0, newcomer, newcomer)))
                .contains("already has a replica on " + newcomer);
    }

    @Test
    void surplusReplicasAreRemovedIfNoNodeStops() {
        start();
        rig.rounds(40);
        assertThat(rig.world.groups.get(0).replicas).hasSize(4);

        rig.world.tick(HandOverRule.NEWCOMER_MILLIS);
        rig.settle(400, 60);
        rig.check();
    }

    @Test
    void aNodeStaysANewcomerWhileDriversWithDifferentClocksTakeTurns() {
        String newcomer = start();
        rig.settle(100, 4);
        rig.succeed(5 * 3_600_000);
        rig.round();
        rig.request(new PlacementRequest.SetAutomation(AutomationSwitches.REPAIRS));
        rig.succeed(0);
        rig.rounds(20);

        assertThat(rig.world.groups.get(0).replicas).containsOnlyKeys("n1", "n2", "n3", newcomer);
    }

    @Test
    void nodesThatAllStopKeepTheirDataUntilASuccessorComes() {
        drain("n1", "n2", "n3");
        rig.rounds(100);
        assertAllGroupsAreOn("n1", "n2", "n3");

        String successor = start();
        await(10_000, () -> rig.state().nodes().size() == 1);
        assertAllGroupsAreOn(successor);
    }

    @Test
    void nobodyJoinsOrStaysOnceAFinalStopHasBegun() {
        rig.driver.refuseJoinsWhileAllDrain();
        drain("n1", "n2", "n3");

        assertThat(rig.refused(join("new", "10.0.1.1"))).contains("all members are stopping");
        assertThat(rig.refused(new PlacementRequest.Stay("n1"))).contains("saving its last writes");
    }

    @ParameterizedTest
    @EnumSource
    void aCrashedNodeIsRemovedAfterItsGracePeriod(AutomationSwitches automation) {
        rig.request(new PlacementRequest.SetAutomation(automation));
        rig.world.kill("n1");
        rig.rounds((int) (GRACE_MILLIS / DriverRig.TICK_MILLIS) - 1);
        assertAllGroupsAreOn("n1", "n2", "n3");

        await(2_000, () -> !rig.state().nodes().containsKey("n1"));
        assertAllGroupsAreOn("n2", "n3");
    }

    @Test
    void noRemovalIsPlannedForARecentReplicaWhoseNodeHasLeft() {
        String crashed = start();
        await(2_000, () -> rig.state().running().isEmpty());
        rig.world.kill(crashed);
        // A recovery removes a failed member without an operation of the driver.
        rig.world.groups.values().forEach(group -> group.replicas.remove(crashed));
        await(GRACE_MILLIS + 2_000, () -> !rig.state().nodes().containsKey(crashed));
        rig.world.forget(crashed);
        rig.begun.clear();

        stop("n1");

        assertThat(rig.begun)
                .noneMatch(begun ->
                        begun.operation() instanceof Operation.OfReplicas change && crashed.equals(change.removes()));
        assertAllGroupsAreOn("n2", "n3");
    }

    @Test
    void aNewNodeCanTakeTheAddressOfACrashedNodeOnceThatNodeIsRemoved() {
        PlacementRequest join = join("new", "10.0.0.1");
        rig.world.kill("n1");
        assertThatThrownBy(() -> rig.driver.request(join, rig.world.now))
                .isInstanceOf(RefusedException.class)
                .hasMessageContaining("about to be removed");

        await(GRACE_MILLIS + 2_000, () -> !rig.state().nodes().containsKey("n1"));
        rig.request(join);
        assertThat(rig.state().nodes()).containsKey("new");
    }

    @Test
    void aCopyToASilentNodeSurvivesAPauseAndIsWithdrawnAfterTheGracePeriod() {
        rig.world.addNode("new");
        rig.request(join("new", "10.0.1.1"));
        await(1_000, () -> !rig.state().running().isEmpty());
        rig.world.kill("new");

        rig.rounds((int) (GRACE_MILLIS / 2 / DriverRig.TICK_MILLIS));
        assertThat(rig.ended).isEmpty();

        await(GRACE_MILLIS, () -> rig.state().running().isEmpty());
        assertThat(rig.ended).isNotEmpty().allMatch(past -> past.outcome() == PastOperation.Outcome.UNDONE);
        assertAllGroupsAreOn("n1", "n2", "n3");
    }

    @Test
    void aCopyForAStoppingNodeSurvivesAPauseOfItsTarget() {
        rig.world.addNode("new");
        rig.request(join("new", "10.0.1.1"));
        await(1_000, () -> !rig.state().running().isEmpty());
        drain("n1");
        rig.world.kill("new");

        rig.rounds((int) (GRACE_MILLIS / 2 / DriverRig.TICK_MILLIS));
        assertThat(rig.ended).noneMatch(past -> past.outcome() == PastOperation.Outcome.UNDONE);

        // A target that stays silent delays the stop only until its grace period ends.
        stop("n1");
        assertAllGroupsAreOn("n2", "n3");
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 19000"})
    void aStoppingVoterLeavesInTimeWhileItsCopyContinues(boolean waits, long keptMillis) {
        rig = withMeetingPlace(4, 1, waits);
        rig.world.copySteps = 1_000;
        FakeWorld.Group shard = rig.world.groups.get(0);
        drain("n3");
        rig.rounds(1 + (int) (keptMillis / DriverRig.TICK_MILLIS));
        assertThat(shard.replicas).containsKey("n3");

        await(5_000, () -> !shard.replicas.containsKey("n3"));
        assertThat(shard.replicas.get("n4").voter).isFalse();
        assertThat(rig.ended).allMatch(past -> past.outcome() == PastOperation.Outcome.DONE);
    }

    @Test
    void aShardWithoutAStayingReplicaIsCopiedFirst() {
        rig = withMeetingPlace(6, 6, false);
        rig.world.copySteps = 1_000;
        rig.begun.clear();
        drain(rig.world.groups.get(5).replicas.keySet().toArray(String[]::new));
        rig.rounds(8);
        assertThat(copiedShards()).containsExactly(5);
    }

    @Test
    void nodesComeAndGoWithoutUsingRoomWhileAShardHasNoReplica() {
        rig = withMeetingPlace(3, 2, true);
        rig.world.groups.remove(1);
        rig.rounds(24);
        rig.world.addNode("new");
        rig.request(join("new", "10.0.1.1"));
        drain("n3");
        await(8_000, () -> !rig.state().nodes().containsKey("n3"));

        assertThat(rig.state().shards()).containsOnlyKeys(0, 1);
        assertThat(rig.world.groups.get(Catalog.GROUP).replicas).containsOnlyKeys("n1", "n2", "new");
        assertThat(copiedShards()).isEmpty();
    }

    @Test
    void aCopyEndsWhenItsShardLosesAllReplicas() {
        rig = withMeetingPlace(4, 1, true);
        rig.world.copySteps = 1_000;
        rig.request(new PlacementRequest.Add(0, "n4"));
        rig.round();
        rig.world.groups.get(0).replicas.clear();
        await(1_000, () -> rig.state().running().isEmpty());
    }

    private List<Integer> copiedShards() {
        return rig.begun.stream()
                .filter(begun -> begun.operation() instanceof Operation.OfReplicas change && change.adds() != null)
                .flatMap(begun -> begun.operation().groups().stream())
                .filter(group -> group != Catalog.GROUP)
                .toList();
    }

    private static DriverRig withMeetingPlace(int nodes, int shards, boolean waits) {
        DriverRig rig = new DriverRig(
                CatalogStateTest.layout(nodes, shards),
                1,
                DriverSettings.DEFAULT.with(new HandOverTerms(25_000, true, waits)));
        rig.world.disposableGraceMillis = GRACE_MILLIS;
        rig.round();
        return rig;
    }

    @Test
    void aHandOverCompletesWhereverTheDriverIsKilled() {
        rig.killAt(-1);
        stop("n1", "n2");
        int points = rig.points();
        assertThat(points).isGreaterThan(20);
        for (int point = 0; point < points; point++) {
            rig = cluster(3, 4);
            rig.killAt(point);
            stop("n1", "n2");
            assertAllGroupsAreOn("n3");
        }
    }

    @Test
    void theHistoryKeepsARolloutForAnHourAndAnOperatorsRequestForLonger() {
        long requested = rig.request(new PlacementRequest.Transfer(0, "n2"));
        rollOut();
        rest(HistoryExpiry.KEPT_MILLIS / 2);
        assertThat(rig.state().past()).anyMatch(past -> past.by().equals(Rule.HAND_OVER.name()));

        rest(HistoryExpiry.KEPT_MILLIS);
        assertThat(rig.state().past()).extracting(PastOperation::id).containsExactly(requested);
    }

    @Test
    void theHistoryOfNodesThatAreNotDisposableDoesNotExpire() {
        rollOut();
        List<PastOperation> history = rig.state().past();
        rig.world.disposableGraceMillis = 0;
        rest(2 * HistoryExpiry.KEPT_MILLIS);

        assertThat(rig.state().past()).isNotEmpty().containsAll(history);
    }

    @Test
    @Tag("slow")
    @Tag("extended")
    void aThousandRolloutsLeaveTheCatalogNoLargerThanOneDoes() {
        rig = cluster(3, 2);
        rollOut();
        rest(2 * HistoryExpiry.KEPT_MILLIS);
        int afterOne = catalogBytes();
        for (int i = 1; i < 1_000; i++) {
            rollOut();
            rest(HistoryExpiry.KEPT_MILLIS);
            rig.world.log.clear();
        }
        rest(2 * HistoryExpiry.KEPT_MILLIS);

        assertThat(catalogBytes()).isLessThanOrEqualTo(afterOne);
        rig.check();
    }

    private int catalogBytes() {
        return rig.state().records().entrySet().stream()
                .mapToInt(record -> record.getKey().length() + record.getValue().length)
                .sum();
    }

    private void rollOut() {
        for (String old : List.copyOf(rig.state().nodes().keySet())) {
            start();
            stop(old);
        }
    }

    /** Lets the time pass in two halves, so that balancing ends long before the time is over. */
    private void rest(long millis) {
        for (int half = 0; half < 2; half++) {
            rig.world.tick(millis / 2);
            rig.settle(100, 4);
        }
    }

    /** Starts a node, and waits until the node votes in all shards. All names have the same length. */
    private String start() {
        String name = String.format("pod-%04d", started++);
        rig.world.addNode(name);
        rig.request(join(name, name + ".example"));
        await(10_000, () -> rig.state().shards().keySet().stream().allMatch(shard -> votes(name, shard)));
        return name;
    }

    private boolean votes(String node, int shard) {
        FakeWorld.Replica replica = rig.world.groups.get(shard).replicas.get(node);
        return replica != null && replica.voter;
    }

    private static PlacementRequest join(String name, String host) {
        return new PlacementRequest.Join(name, host, 7801, "directory-" + name, "", ClusterVersion.CURRENT, false);
    }

    /** Repeats the nodes' drain requests until the nodes are no longer members, and then ends the nodes. */
    private void stop(String... nodes) {
        await(5_000, () -> {
            drain(nodes);
            return List.of(nodes).stream().noneMatch(node -> rig.state().nodes().containsKey(node));
        });
        List.of(nodes).forEach(rig.world::forget);
    }

    private void drain(String... nodes) {
        for (String node : nodes) {
            rig.request(new PlacementRequest.Drain(node));
        }
    }

    private void await(long millis, BooleanSupplier condition) {
        long deadline = rig.world.now + millis;
        while (!condition.getAsBoolean()) {
            assertThat(rig.world.now).as(() -> DriverRig.lastOf(rig.world.log)).isLessThan(deadline);
            rig.round();
        }
    }

    private void assertAllGroupsAreOn(String... nodes) {
        assertThat(rig.world.groups.values())
                .allSatisfy(group -> assertThat(group.replicas).containsOnlyKeys(nodes));
    }
}
