package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs whole lives of a cluster on the production node. {@code -Dsim.lives} and {@code -Dsim.first} select the seeds,
 * and {@code -Dsim.seed} runs one seed and prints its events. The interfaces add the {@linkplain Scripts scripted
 * lives}.
 */
@Tag("simulation")
class LifeSimulationTest
        implements DamageScripts,
                EvictionScripts,
                FormationScripts,
                HandOverScripts,
                HealthScripts,
                IdleScripts,
                KeyLeaseScripts,
                LaggingSurvivorScripts,
                LargeDataScripts,
                LeaseScripts,
                LogUpkeepScripts,
                PointInTimeScripts,
                LossScripts,
                NewcomerScripts,
                MemberScripts,
                PolicyScripts,
                RebuildScripts,
                RebuiltServiceScripts,
                RecordScripts,
                ShippedLogScripts,
                SlowInstanceScripts,
                SpreadRestoreScripts,
                VolumeLossScripts,
                WaitingWriteScripts {
    private static final int LIVES = 200;

    @BeforeAll
    static void prepare() {
        InstanceLogs.install();
    }

    @Test
    @Tag(SeedCount.TAG)
    void thePromisesHoldAndTheClusterSettles() {
        Long only = Long.getLong("sim.seed");
        long first = only != null ? only : Long.getLong("sim.first", 0);
        long end = first + (only != null ? 1 : SeedCount.of("sim.lives", LIVES, LIVES / 4));
        long readsAtOnce = 0;
        long releases = 0;
        List<Long> failed = new ArrayList<>();
        for (long seed = first; seed < end; seed++) {
            Life life = new Life(seed, Life.Bug.NONE, only != null);
            Throwable violation = life.run();
            if (violation != null) {
                System.out.println("-Dsim.seed=" + seed + " " + life.episodes + ": " + violation);
                failed.add(seed);
                if (only != null) {
                    throw new AssertionError(violation);
                }
            }
            readsAtOnce += life.counters.readsAtOnce;
            releases += life.messages.releases;
        }
        System.out.println("lives: " + readsAtOnce + " reads on the caller's thread, " + releases + " releases");
        assertThat(failed).as("the failing seeds").isEmpty();
        if (end - first >= 20) {
            assertThat(readsAtOnce).isGreaterThan(end - first);
            assertThat(releases).isGreaterThan(end - first);
        }
    }

    @Test
    void aSeedDeterminesAllEvents() {
        for (long seed = 0; seed < 4; seed++) {
            Life once = new Life(seed, Life.Bug.NONE, false);
            Life again = new Life(seed, Life.Bug.NONE, false);
            once.run();
            again.run();
            assertThat(again.digest).isNotZero().isEqualTo(once.digest);
        }
    }

    @Test
    void findsAMeetingPlaceThatDoesNotCompare() {
        assertFound(Life.Bug.DATABASE_DOES_NOT_COMPARE, Episode.REPLACEMENT, LifeChecks.RECORD_GOES_BACK);
    }

    @ParameterizedTest
    @EnumSource(names = {"RESTORE_DISCARDS_ALL", "RESTORE_TAKES_THE_OLDEST_STATE"})
    void theLivesOfEveryBuildFindAWrongRestore(Life.Bug bug) {
        List<Episode> fatal =
                List.of(Episode.CRASH_LOOP, Episode.LONG_PAUSE, Episode.LOST_MACHINES, Episode.LOST_LONE_INSTANCE);
        boolean found = LongStream.range(0, LIVES / 4)
                .mapToObj(seed -> new Life(seed, bug, false))
                .filter(life -> life.shipsLog() && !life.allWait(MeetingPlaceWait.ALWAYS))
                .sorted(Comparator.comparing(life -> Collections.disjoint(life.episodes, fatal)))
                .anyMatch(life -> String.valueOf(life.run()).contains(Faults.EXCESSIVE_LOSS));

        assertThat(found).isTrue();
    }

    @Test
    void findsAnUnreportedLoss() {
        assertFound(Life.Bug.DISK_GOES_BACK, Episode.CRASH, CounterHistory.LOST_WRITE);
    }

    @Test
    void findsATornTransaction() {
        assertFound(Life.Bug.CUT_USES_AN_OLD_REPORT, Traffic.TORN_TRANSACTION, life -> {
            life.hasTraffic = true;
            life.startSettled(2);
            life.eventually(() -> life.instances.get(0).tell(node -> {
                node.admin().transferLeadership(0, "m1", Scripts.PATIENCE);
                node.admin().transferLeadership(1, "m2", Scripts.PATIENCE);
            }));
            for (int i = 0; i < 20; i++) {
                Instance caller = life.pick(life.instances);
                caller.tell(node -> life.traffic.transfer(caller));
                life.pass(SECOND / 4);
            }
        });
    }

    @Test
    void findsAWriterThatIsNotFenced() {
        assertFound(Life.Bug.LOG_IS_NOT_FENCED, StoredLogChecks.UNFENCED, life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.logLimits = new LogLimits(1, 1_000, 1_000, 200, 100_000);
            life.startSettled(1);
            Episode.LONG_PAUSE.run(life);
            life.settle();
        });
    }

    @Test
    void findsAnEarlyAcknowledgement() {
        assertFound(Life.Bug.COMMIT_DOES_NOT_WAIT, StoredLogChecks.EARLY_ACKNOWLEDGEMENT, life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.counters.requireService(life.startSettled(1).get(0));
            life.pass(SECOND);
        });
    }

    @Test
    void findsAVerificationThatMissesDamage() {
        assertFound(
                Life.Bug.WRITER_READS_FROM_A_CACHE,
                DamageScenarios.UNREPAIRED,
                flip(Damage.Part.SNAPSHOT, DamageScenarios::beforeVerification));
    }

    @Test
    void findsAStopThatMissesDamage() {
        assertFound(
                Life.Bug.WRITER_READS_FROM_A_CACHE,
                LifeChecks.NEEDLESS_LOSS,
                flip(Damage.Part.SEGMENT, DamageScenarios::beforeStop));
    }

    @Test
    void findsARestoreThatGoesBackTooFar() {
        assertFound(
                Life.Bug.RESTORE_SKIPS_INTACT_SEGMENTS,
                DamageScenarios.TOO_OLD,
                flip(Damage.Part.SEGMENT, DamageScenarios::afterStop));
    }

    @Test
    void findsASilentlyShorterLog() {
        assertFound(
                Life.Bug.OLD_HEAD_REPLACES_A_DAMAGED_ONE,
                DamageScenarios.TOO_OLD,
                flip(Damage.Part.HEAD, DamageScenarios::afterStop));
    }

    @Test
    void findsADeletedValueThatStays() {
        assertFound(Life.Bug.DELETE_KEEPS_THE_STREAM, STAYS, life -> {
            life.backupInterval = Duration.ofSeconds(10);
            LogUpkeepScripts.deleteAndAwait(life, Duration.ofSeconds(30), AsyncKeyValueStore::delete);
        });
    }

    private static Consumer<Life> flip(Damage.Part part, BiConsumer<Life, Damage> scenario) {
        return life -> {
            life.acceptsLoss = true;
            life.logLimits = new LogLimits(1, 1_000, 1_000, 200, 1_000_000);
            life.startSettled(1);
            life.pass(6 * SECOND);
            scenario.accept(life, new Damage(part, Damage.Kind.FLIP));
        };
    }

    @Test
    void continuesAfterAMajorityOfNamedInstancesHasReturnedEmpty() {
        assertSettles(life -> life.namesMachines, 3, life -> {
            life.allowLoss();
            life.all().subList(1, 3).forEach(instance -> life.restart(instance, false));
        });
    }

    @Test
    void continuesAfterAllInstancesHaveCrashedDuringTheirStop() {
        assertSettles(life -> true, 2, life -> {
            life.all().forEach(Instance::stop);
            life.awaitClosely(() -> life.database.values("upload").get(0).endsWith("-final"));
            life.checks.failureIsAllowed = true;
            life.all().forEach(instance -> life.restart(instance, true));
        });
    }

    @Test
    void anInstanceThatHasCrashedRightAfterJoiningJoinsAgainAfterItsRemoval() {
        assertSettles(life -> true, 1, life -> {
            Instance added = life.startSome(1).get(0);
            life.settle();
            added.end();
            life.settle();
            life.restart(added, true);
        });
    }

    @Test
    void anInstanceStaysAlthoughItLearnsLateOfItsPredecessorsDrain() {
        Scripts.script(life -> {
            List<Instance> all = life.startSettled(3);
            life.eventually(() -> assertThat(all.get(0).replicas()).allMatch(voters -> voters.size() == 3));
            Instance successor = life.restart(all.get(2), false);
            life.awaitClosely(() -> successor.node instanceof EmbeddedNode started
                    && NodeInspection.catalog(started).revision() > 0);
            // Stopping members send this request for an absent member. The call need not succeed.
            var unused = CompletableFuture.runAsync(
                    () -> all.get(0).node.admin().drainNode(successor.hostName(), Duration.ofSeconds(2)),
                    all.get(0)::soon);
            life.pass(10 * SECOND);
            life.settle();
        });
    }

    @Test
    void anInstanceThatIsSuspendedRightAfterJoiningStaysDespiteADrain() {
        Scripts.script(life -> {
            Instance member = life.startSettled(3).get(0);
            Instance added = life.startSome(1).get(0);
            life.awaitClosely(() -> added.node instanceof EmbeddedNode started
                    && NodeInspection.catalog(started).revision() > 0);
            added.suspend();
            life.pass(2 * SECOND);
            // Stopping members send this request for an absent member. The call need not succeed.
            var unused = CompletableFuture.runAsync(
                    () -> member.node.admin().drainNode(added.hostName(), Duration.ofSeconds(1)), member::soon);
            life.pass(2 * SECOND);
            life.settle();
        });
    }

    @Test
    void anAcceptedLossDoesNotCoverASecondOne() {
        assertSettles(
                life -> life.namesMachines && !life.acceptsLoss && life.waits.equals(List.of(MeetingPlaceWait.NEVER)),
                3,
                life -> {
                    life.allowLoss();
                    life.all().subList(1, 3).forEach(instance -> life.restart(instance, false));
                    life.pass(14 * SECOND);
                    life.hasOperator = false;
                    // The record keeps the decision, because no instance can write it any more.
                    life.awaitClosely(() -> life.database.number("losses") > 0
                            && NodeInspection.leadsCatalog((EmbeddedNode) life.instances.get(0).node));
                    life.instances.forEach(instance -> instance.databaseFault = SimulatedDatabase.Fault.DOWN);
                    life.pass(20 * SECOND);
                    life.await(
                            "the returned instances do not vote",
                            200 * SECOND,
                            () -> life.instances.get(0).replicas().stream().allMatch(voters -> voters.size() == 3)
                                    ? null
                                    : "their probation lasts");
                    life.all().subList(1, 3).forEach(instance -> life.restart(instance, false));
                    life.pass(3 * SECOND);
                    life.heal();
                    life.pass(10 * SECOND);
                    assertThat(life.serving(life.all())).isZero();
                    life.allowLoss();
                });
    }

    @Test
    void aRemovedFounderThatReturnsDoesNotBlockARecovery() {
        assertSettles(life -> true, 4, life -> {
            Instance founder = life.instances.stream()
                    .filter(instance -> NodeInspection.catalog((EmbeddedNode) instance.node)
                                    .nodes()
                                    .get(instance.node.name())
                                    .joinedMillis()
                            == 0)
                    .findFirst()
                    .orElseThrow();
            founder.setPaused(true);
            life.pass(12 * SECOND);
            life.allowLoss();
            life.all().stream().filter(instance -> instance != founder).skip(1).forEach(Instance::end);
        });
    }

    private static void assertFound(Life.Bug bug, String violation, Consumer<Life> script) {
        long found = LongStream.range(0, 30)
                .filter(seed -> String.valueOf(Scripts.run(seed, bug, script)).contains(violation))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no seed finds " + bug));

        assertThat(Scripts.run(found, Life.Bug.NONE, script)).isNull();
    }

    /** Runs a script on two settled clusters with the wanted settings. */
    private static void assertSettles(Predicate<Life> wanted, int instances, Consumer<Life> script) {
        LongStream.range(0, 1_000)
                .mapToObj(seed -> new Life(seed, Life.Bug.NONE, Long.getLong("sim.seed") != null))
                .filter(wanted)
                .limit(2)
                .forEach(life -> assertThat(life.run(() -> {
                            life.startSome(instances);
                            life.settle();
                            script.accept(life);
                            life.settle();
                        }))
                        .isNull());
    }

    private static void assertFound(Life.Bug bug, Episode episode, String violation) {
        long found = LongStream.range(0, 2_000)
                .filter(seed -> {
                    Life life = new Life(seed, bug, false);
                    return life.episodes.equals(List.of(episode))
                            && String.valueOf(life.run()).contains(violation);
                })
                .findFirst()
                .orElseThrow(() -> new AssertionError("no seed finds " + bug));
        assertThat(new Life(found, Life.Bug.NONE, false).run()).isNull();
    }
}
