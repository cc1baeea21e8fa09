package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.ClusterStatus.Health;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.common.RpcMethods;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripted lives for the verdict on each kind of outage. All durations are virtual. */
interface HealthScripts {

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 12})
    default void theVerdictOfIdleNodesShowsALostMeetingPlace(int size) {
        Scripts.script(life -> {
            life.waits = List.of(size == 1 ? MeetingPlaceWait.WHEN_ALONE : MeetingPlaceWait.ALWAYS);
            List<Instance> all = startIdleWithClient(life, size);
            life.all().forEach(one -> one.databaseFault = SimulatedDatabase.Fault.DOWN);
            life.pass(5_100 * MILLI);
            assertVerdict(all, Health.UNAVAILABLE, "waiting for the meeting place");
            for (Instance one : life.all()) {
                assertThat(statusOf(one).outage()).isPresent();
                assertThat(one.readiness().isReady()).isFalse();
            }
            assertRecovers(life, all);
        });
    }

    @Test
    default void theVerdictIsDegradedIfNoCallNeedsTheLostMeetingPlace() {
        Scripts.script(life -> {
            List<Instance> all = startIdleWithClient(life, 3);
            life.all().forEach(one -> one.databaseFault = SimulatedDatabase.Fault.DOWN);
            life.pass(15 * SECOND);
            assertVerdict(all, Health.DEGRADED, "cannot reach the meeting place");
            assertVerdict(all, Health.DEGRADED, "Next step: Restore the access to the meeting place");
            assertThat(life.all()).allMatch(one -> one.readiness().isReady());
            assertRecovers(life, all);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 12})
    default void theVerdictShowsAMeetingPlaceThatRefusesOnlyWrites(int size) {
        Scripts.script(life -> {
            life.waits = List.of(MeetingPlaceWait.NEVER);
            List<Instance> all = startIdleWithClient(life, size);
            life.database.isFull = true;
            life.counters.callAll(all.get(0), true);
            life.pass(15 * SECOND);
            assertVerdict(all, Health.DEGRADED, "cannot ship the log to the meeting place");
            life.database.isFull = false;
            assertRecovers(life, all);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"from", "to", "from and to"})
    default void theVerdictOfIdleNodesShowsAPartition(String lostFrames) {
        Scripts.onVolumes(Founding.JOIN, life -> {
            List<Instance> all = startIdle(life, 7);
            String leader = statusOf(all.get(0)).shards().get(0).leader().orElseThrow();
            Instance victim = all.stream()
                    .filter(one -> one.node.name().equals(leader))
                    .findFirst()
                    .orElseThrow();
            List<Instance> others = all.stream().filter(one -> one != victim).toList();
            for (Instance other : others) {
                if (lostFrames.contains("from")) {
                    life.network.cutOneWay(victim.address(), other.address());
                }
                if (lostFrames.contains("to")) {
                    life.network.cutOneWay(other.address(), victim.address());
                }
            }
            life.pass(5 * SECOND);
            assertThat(statusOf(victim).health()).isNotEqualTo(Health.HEALTHY);
            life.pass(5 * SECOND);
            assertVerdict(List.of(victim), Health.UNAVAILABLE, "not serving");
            assertVerdict(others, Health.DEGRADED, "cannot reach: " + leader);
            assertVerdict(others, Health.DEGRADED, "Next step: Start or replace " + leader);
            assertRecovers(life, all);
        });
    }

    @Test
    default void theVerdictOnALostMajorityLeavesANodeWithAVolumeReady() {
        Scripts.onVolumes(Founding.JOIN, life -> {
            List<Instance> all = startIdle(life, 3);
            assertThat(all.get(0).readiness().isReady()).isTrue();
            all.subList(1, 3).forEach(one -> one.setPaused(true));
            life.pass(5 * SECOND);
            assertVerdict(all.subList(0, 1), Health.UNAVAILABLE, "needs a majority");
            assertThat(all.get(0).readiness().isReady()).isTrue();
            assertRecovers(life, all);
        });
    }

    @Test
    default void theAdviceOnALostMajorityOfVolumesBeginsWithTheDataInTheMeetingPlace() {
        Scripts.onVolumes(Founding.JOIN, life -> {
            life.hasMeetingPlace = true;
            List<Instance> all = startIdle(life, 3);
            all.subList(1, 3).forEach(one -> one.setPaused(true));
            life.eventually(
                    () -> assertVerdict(all.subList(0, 1), Health.UNAVAILABLE, "first run 'elastickv export-saved"));
            assertRecovers(life, all);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    default void theVerdictOnStuckDisksOutlastsTheCalls(int size) {
        Scripts.script(life -> {
            List<Instance> all = startIdleWithClient(life, size);
            life.all().forEach(one -> one.diskHangs = true);
            life.counters.callAll(all.get(0), true);
            for (int i = 0; i < 5; i++) {
                life.pass(5 * SECOND);
                assertVerdict(all, Health.UNAVAILABLE, "not serving");
            }
            life.all().forEach(one -> one.diskHangs = false);
            assertRecovers(life, all);
        });
    }

    @Test
    default void onlyTheNodeWhoseDiskHangsIsUnready() {
        Scripts.onVolumes(Founding.JOIN, life -> {
            List<Instance> all = startIdle(life, 3);
            Instance stuck = all.get(0);
            stuck.diskHangs = true;
            life.counters.callAll(all.get(1), true);
            life.pass(20 * SECOND);
            assertThat(stuck.readiness().missing()).singleElement().asString().contains("The disk of node", "hangs");
            assertThat(all.subList(1, 3)).allMatch(one -> one.readiness().isReady());
            stuck.diskHangs = false;
            assertRecovers(life, all);
            assertThat(stuck.readiness().isReady()).isTrue();
        });
    }

    @Test
    default void aStoragelessNodeThatHangsIsNoProblem() {
        Scripts.script(life -> {
            List<Instance> all = startIdleWithClient(life, 3);
            all.get(3).setPaused(true);
            for (int i = 0; i < 30; i++) {
                life.pass(SECOND / 2);
                assertVerdict(all.subList(0, 3), Health.HEALTHY, "");
            }
            all.get(3).setPaused(false);
        });
    }

    @Test
    default void everyNodeThatReachesASurvivorNamesTheWayOutOfALoss() {
        Scripts.script(life -> {
            List<Instance> all = startIdleWithClient(life, 3);
            all.subList(1, 3).forEach(one -> one.setPaused(true));
            life.eventually(() -> assertVerdict(
                    List.of(all.get(0), all.get(3)),
                    Health.UNAVAILABLE,
                    "accept-loss --seeds " + all.get(0).endpoint()));
            assertRecovers(life, all);
        });
    }

    @Test
    default void theVerdictShowsLostRequestsToAHealthyLeader() {
        Scripts.script(HealthScripts::loseWrites);
    }

    @Test
    default void theVerdictShowsFailingFunctionCalls() {
        Scripts.script(life -> {
            life.settings = builder -> builder.requestTimeout(Duration.ofSeconds(5));
            List<Instance> all = startIdleWithClient(life, 1);
            Instance client = all.get(1);
            Bytes key = Bytes.utf8("key");
            life.messages.failingMethods = Set.of(RpcMethods.CALL_FUNCTION);
            client.tell(node -> assertThatThrownBy(
                            () -> client.join(node.functions().callAsync("f", key, key)))
                    .hasMessageContaining("cannot be reached"));
            assertVerdict(List.of(client), Health.DEGRADED, "have timed out");
            life.messages.failingMethods = Set.of();
            assertRecovers(life, all);
        });
    }

    @Test
    default void findsAVerdictThatComesLate() {
        assertThat(Scripts.run(0, Life.Bug.VERDICT_COMES_LATE, HealthScripts::loseWrites))
                .hasMessageContaining(VerdictCheck.WRONG_VERDICT);
    }

    private static void loseWrites(Life life) {
        life.settings = builder -> builder.requestTimeout(Duration.ofMillis(200));
        List<Instance> all = startIdle(life, 3);
        all.get(0).tell(node -> node.admin().setAutomation(Automation.OFF, Scripts.PATIENCE));
        life.pass(5 * SECOND);
        Instance follower = all.stream()
                .filter(one -> statusOf(one).shards().stream()
                        .noneMatch(shard -> shard.leader().orElseThrow().equals(one.node.name())))
                .findFirst()
                .orElseThrow();
        life.messages.failingMethods = Set.of(RpcMethods.WRITE);
        for (int i = 0; i < 10; i++) {
            life.counters.callAll(follower, true);
            life.counters.callAll(follower, false);
            life.pass(SECOND);
        }
        assertVerdict(List.of(follower), Health.UNAVAILABLE, "Requests get no answer");
        life.messages.failingMethods = Set.of();
        assertRecovers(life, all);
    }

    @Tag("extended")
    @ParameterizedTest
    @ValueSource(ints = {4, 5, 6})
    default void theVerdictStaysHealthyWithTrafficSplitsAndASlowMeetingPlace(int version) {
        Scripts.script(life -> {
            life.writesBackups = version == 4;
            life.recoversTogether = version == 5;
            life.waits = List.of(version == 4 ? MeetingPlaceWait.NEVER : MeetingPlaceWait.ALWAYS);
            life.billsRequests = true;
            life.database.isDistant = true;
            life.isIdle = true;
            List<Instance> all = life.startSettled(3);
            life.hasTraffic = true;
            life.traffic.reshapes = true;
            for (int i = 0; i < 120; i++) {
                life.isIdle = i > 60;
                for (Instance one : all) {
                    // A new shard, and a shard whose leader changes, briefly have no leader.
                    assertThat(statusOf(one).problems()).allMatch(problem -> problem.contains("No leader is known"));
                }
                life.pass(SECOND / 2);
            }
        });
    }

    private static List<Instance> startIdle(Life life, int size) {
        life.isIdle = true;
        life.startSettled(size);
        life.pass(25 * SECOND);
        assertVerdict(life.all(), Health.HEALTHY, "");
        return life.all();
    }

    private static List<Instance> startIdleWithClient(Life life, int size) {
        List<Instance> all = new ArrayList<>(startIdle(life, size));
        all.add(life.startOutsider(life.database, true));
        life.pass(5 * SECOND);
        assertVerdict(all, Health.HEALTHY, "");
        return all;
    }

    /** The verdict must recover without calls, because an unready instance gets no traffic. */
    private static void assertRecovers(Life life, List<Instance> all) {
        life.heal();
        life.eventually(() -> {
            assertVerdict(all, Health.HEALTHY, "");
            assertThat(life.all()).allMatch(one -> one.readiness().isReady());
        });
    }

    private static void assertVerdict(List<Instance> instances, Health expected, String reason) {
        for (Instance instance : instances) {
            ClusterStatus status = statusOf(instance);
            assertThat(status.health())
                    .as("%s with %s", instance, status.problems())
                    .isEqualTo(expected);
            assertThat(String.join(" ", status.problems())).contains(reason);
        }
    }

    private static ClusterStatus statusOf(Instance instance) {
        return instance.ask(node -> node.cluster().status());
    }
}
