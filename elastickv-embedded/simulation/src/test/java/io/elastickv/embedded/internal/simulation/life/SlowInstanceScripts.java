package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One slow instance does not slow the others (ADR 0098). */
interface SlowInstanceScripts {
    @ParameterizedTest
    @CsvSource({"WHEN_ALONE", "ALWAYS"})
    default void cutsDoNotWaitForADistantFollowerEvenDuringAnUpgrade(MeetingPlaceWait wait) {
        script(life -> {
            life.recoversTogether = true;
            distanceAnInstanceThatLeadsNothing(life, new TimedFleet(life, 3, 1, false, wait));
        });
    }

    @Tag("extended")
    @ParameterizedTest
    @CsvSource({"false", "true"})
    default void cutsDoNotWaitForADistantInstanceWithoutReplicas(boolean leaseReads) {
        script(life -> distanceAnInstanceThatLeadsNothing(
                life, new TimedFleet(life, 12, 2, leaseReads, MeetingPlaceWait.WHEN_ALONE)));
    }

    private static void distanceAnInstanceThatLeadsNothing(Life life, TimedFleet fleet) {
        Instance distant = life.instances.stream()
                .filter(one -> TimedFleet.groupsLedBy(one).isEmpty())
                .min(Comparator.comparing(one -> TimedFleet.replicasOn(one).size()))
                .orElseThrow();
        long usual = fleet.p99Without(distant);
        distant.setDistance(90 * MILLI);
        assertThat(fleet.p99Without(distant)).isLessThan(2 * usual);
        life.log.awaitShipped(2 * SECOND);
    }

    @ParameterizedTest
    @CsvSource({"network, 200, false", "disk, 200, false", "processors, 70, true"})
    default void aSlowLeaderStepsBackUntilItHasRecovered(String cause, int millis, boolean leaseReads) {
        aSlowLeaderStepsBackInOtherClusters(3, cause, millis, leaseReads, MeetingPlaceWait.WHEN_ALONE);
    }

    @Tag("extended")
    @ParameterizedTest
    @CsvSource({
        "3, network, 40, true, WHEN_ALONE",
        "3, network, 90, true, ALWAYS",
        "3, disk, 30, true, WHEN_ALONE",
        "3, processors, 70, false, WHEN_ALONE",
        "12, network, 90, false, WHEN_ALONE",
        "12, network, 10, true, WHEN_ALONE",
        "12, disk, 200, false, WHEN_ALONE",
        "12, processors, 70, true, WHEN_ALONE"
    })
    default void aSlowLeaderStepsBackInOtherClusters(
            int instances, String cause, int millis, boolean leaseReads, MeetingPlaceWait wait) {
        script(life -> {
            TimedFleet fleet = new TimedFleet(life, instances, 6, leaseReads, wait);
            Instance slow = fleet.leaderOf(instances == 3 ? Catalog.GROUP : 0);
            long usual = fleet.p99Without(slow);

            delay(slow, cause, millis);
            life.pass(15 * SECOND);
            assertThat(fleet.p99Without(slow)).isLessThan(2 * usual);

            Map<Integer, Long> terms = fleet.terms();
            for (int i = 0; i < 600; i++) {
                assertThat(TimedFleet.groupsLedBy(slow)).isEmpty();
                life.pass(100 * MILLI);
            }
            // The planner may move a leadership once among the healthy instances.
            fleet.terms().forEach((group, term) -> assertThat(term).isLessThanOrEqualTo(terms.get(group) + 1));
            life.log.awaitShipped(2 * SECOND);

            delay(slow, cause, 0);
            life.eventually(() -> assertThat(TimedFleet.groupsLedBy(slow)).isNotEmpty());
            assertThat(fleet.warnings()).singleElement().asString().contains("node " + slow + " is slow", cause);
        });
    }

    @Tag("extended")
    @ParameterizedTest
    @CsvSource({"3, 3, network, 40", "3, 3, disk, 50", "3, 3, processors, 70", "2, 1, disk, 50", "3, 1, network, 2"})
    default void leadersStayUnlessAMajorityIsMuchFaster(int instances, int delayed, String cause, int millis) {
        script(life -> {
            TimedFleet fleet = new TimedFleet(life, instances, 6, true, MeetingPlaceWait.WHEN_ALONE);
            Map<Integer, Long> terms = fleet.terms();
            life.instances.subList(0, delayed).forEach(one -> delay(one, cause, millis));
            life.pass(30 * SECOND);
            assertThat(fleet.terms()).isEqualTo(terms);
            assertThat(fleet.warnings()).isEmpty();
        });
    }

    @Test
    default void aSlowLeaderStepsBackUnlessOnlyItReachesTheMeetingPlace() {
        script(life -> {
            TimedFleet fleet = new TimedFleet(life, 3, 1, false, MeetingPlaceWait.WHEN_ALONE);
            Instance slow = fleet.leaderOf(Catalog.GROUP);
            Map<Integer, Long> terms = fleet.terms();
            life.instances.stream()
                    .filter(one -> one != slow)
                    .forEach(one -> one.databaseFault = SimulatedDatabase.Fault.DOWN);
            slow.setDistance(40 * MILLI);
            life.pass(15 * SECOND);
            assertThat(fleet.warnings()).hasSize(1);
            assertThat(fleet.terms()).isEqualTo(terms);

            slow.databaseFault = SimulatedDatabase.Fault.DOWN;
            life.pass(10 * SECOND);
            assertThat(TimedFleet.groupsLedBy(slow)).isEmpty();
        });
    }

    @Test
    default void aClusterThatIsShortOfProcessorTimeKeepsItsLeadersAndSendsLess() {
        largerClustersThatAreShortOfProcessorTimeKeepTheirLeaders(3, 3);
    }

    @Tag("extended")
    @ParameterizedTest
    @CsvSource({"12, 12", "12, 6"})
    default void largerClustersThatAreShortOfProcessorTimeKeepTheirLeaders(int instances, int starved) {
        script(life -> {
            TimedFleet fleet = new TimedFleet(life, instances, instances, false, MeetingPlaceWait.WHEN_ALONE);
            fleet.timeout = Duration.ofMinutes(1);
            // Without the planner's transfers, every new term is a needless election.
            life.instances.get(0).tell(node -> node.admin().setAutomation(Automation.REPAIRS, fleet.timeout));
            long usualFrames = framesIn(life, 10 * SECOND);
            life.instances.subList(0, starved).forEach(one -> one.starve(life.between(1_100 * MILLI, 1_600 * MILLI)));
            life.pass(40 * SECOND); // The shortage begins abruptly, which can cost a group its leader once.

            Map<Integer, Long> terms = fleet.terms();
            List<ClusterEvent> events = new ArrayList<>();
            life.instances.forEach(one -> one.node.cluster().subscribe(events::add));
            assertThat(framesIn(life, 30 * SECOND)).isLessThan(3 * usualFrames);
            assertThat(events).noneMatch(ClusterEvent.NodeUnreachable.class::isInstance);
            assertThat(fleet.terms()).isEqualTo(terms);

            // The usual timeouts return with the processor time.
            life.instances.forEach(one -> one.throttle(0));
            life.pass(20 * SECOND);
            Instance leader = fleet.leaderOf(0);
            long term = fleet.terms().get(0);
            leader.setPaused(true);
            life.pass(3 * SECOND);
            assertThat(fleet.terms().get(0)).isGreaterThan(term);
            leader.setPaused(false);
        });
    }

    private static long framesIn(Life life, long nanos) {
        long before = life.network.frames();
        life.pass(nanos);
        return life.network.frames() - before;
    }

    @Test
    default void aSaturatedNodeHandsOverThePlacementDriverButKeepsItsShards() {
        script(life -> {
            TimedFleet fleet = new TimedFleet(life, 3, 6, false, MeetingPlaceWait.WHEN_ALONE);
            Instance saturated = fleet.leaderOf(Catalog.GROUP);
            saturated.throttle(MILLI); // The node reports that it uses all of its quota, but is not slow.
            life.pass(10 * SECOND);

            assertThat(TimedFleet.groupsLedBy(saturated)).isNotEmpty().doesNotContain(Catalog.GROUP);
            assertThat(fleet.warnings()).isEmpty();

            Instance successor = fleet.leaderOf(Catalog.GROUP);
            successor.throttle(MILLI);
            life.pass(10 * SECOND);
            assertThat(TimedFleet.groupsLedBy(successor)).contains(Catalog.GROUP);
            life.pass(25 * SECOND);
            assertThat(TimedFleet.groupsLedBy(successor)).doesNotContain(Catalog.GROUP);
        });
    }

    @Test
    default void aSaturatedNodeKeepsThePlacementDriverWhileRequestedNodesAreStarting() {
        script(life -> {
            List<Integer> requests = new ArrayList<>();
            NodeProvisioner provisioner = new NodeProvisioner() {
                @Override
                public void addNodes(int count, String reason) {
                    requests.add(count);
                }

                @Override
                public void nodeReleased(String node) {}
            };
            Duration hour = Duration.ofHours(1);
            life.settings =
                    builder -> builder.scaling(ScalingPolicy.of(1_000, 5, 10).withTimes(hour, hour, hour), provisioner);
            TimedFleet fleet = new TimedFleet(life, 3, 6, false, MeetingPlaceWait.WHEN_ALONE);
            assertThat(requests).isNotEmpty();
            requests.clear();

            Instance saturated = fleet.leaderOf(Catalog.GROUP);
            saturated.throttle(MILLI);
            life.pass(40 * SECOND);

            assertThat(TimedFleet.groupsLedBy(saturated)).contains(Catalog.GROUP);
            assertThat(requests).isEmpty();
        });
    }

    @Test
    default void aDistantNodeKeepsItsLeasesWhileNothingIsWritten() {
        script(life -> {
            life.leaseReads = true;
            life.isIdle = true;
            Instance distant = life.startSettled(3).get(2);
            distant.setDistance(20 * MILLI);
            life.eventually(() -> assertThat(distant.warnings).anyMatch(line -> line.contains("is slow")));
            life.pass(10 * SECOND);
            LeaseScripts.acquireLeases(life, List.of(LeaseScripts.KEY));
        });
    }

    private static void delay(Instance instance, String cause, int millis) {
        switch (cause) {
            case "network" -> instance.setDistance(millis * MILLI);
            case "disk" -> instance.setDiskDelay(millis * MILLI);
            case "processors" -> instance.throttle(millis * MILLI);
            default -> throw new IllegalArgumentException(cause);
        }
    }
}
