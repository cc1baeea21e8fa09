package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.AFTER;
import static io.elastickv.embedded.internal.simulation.life.Scripts.BEFORE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.PATIENCE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Scripted lives for the log in the meeting place. */
interface ShippedLogScripts {
    @Test
    default void aSuccessorWithAnotherNumberOfShardsKeepsTheShardsTheVersionsAndTheBase() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.logLimits = LogLimits.DEFAULT;
            Instance old = life.startSettled(1).get(0);
            RestorePoint.Base base = life.log.read().points().get(0).base();
            old.write(BEFORE);
            VersionedValue entry = old.entry();
            old.tell(node -> {
                node.admin().mergeShards(0, PATIENCE);
                node.admin().splitShard(0, 5_000, PATIENCE);
            });
            life.checks.changeSetting();

            for (int shards : List.of(4, 1)) {
                life.shards = shards;
                life.checks.failureIsAllowed = true;
                life.all().forEach(Instance::end);
                for (Instance next : life.startSettled(2)) {
                    assertThat(next.entry()).isEqualTo(entry);
                    assertThat(next.node.cluster().shards())
                            .extracting(ShardInfo::id)
                            .containsExactly(0, 2);
                }
                life.restart(life.instances.get(0), true);
                life.settle();
                life.stopAndWait(List.of(life.instances.get(0)));
            }
            assertThat(life.log.read().points()).extracting(RestorePoint::base).containsOnly(base);
        });
    }

    @Test
    default void theLogStaysCompleteWhileACrashedInstanceIsReplaced() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.ALWAYS);
            String cluster = life.startSettled(3).get(0).clusterId();
            life.instances.get(2).end();
            life.startSome(1);
            for (int i = 0; i < 500; i++) {
                life.threads.sleep(SECOND / 40);
                assertThat(life.log.read().isCompleteFor(cluster)).isTrue();
            }

            life.allowLostMachines();
            life.all().forEach(Instance::end);
            life.startSettled(1);
        });
    }

    @Test
    default void continuesWhenAVoterDiesWhileTheRemovalOfAnotherVoterWaits() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.ALWAYS);
            List<Instance> all = life.startSettled(3);
            all.get(0).setPaused(true);
            life.isolate(List.of(all.get(0)));
            life.awaitClosely(() -> ((EmbeddedNode) all.get(1).node)
                    .hosts().values().stream()
                            .map(host -> host.group().members().lastConfiguration())
                            .anyMatch(
                                    logged -> logged != null && logged.voters().size() == 2));
            all.get(2).end();
            life.pass(3 * SECOND);

            life.allowLostMachines();
            life.settle();
        });
    }

    @Test
    default void allInstancesDieDuringSplitsMergesAndTransfers() {
        for (MeetingPlaceWait wait : List.of(MeetingPlaceWait.NEVER, MeetingPlaceWait.ALWAYS)) {
            script(life -> {
                life.waits = List.of(wait);
                life.acceptsLoss = true;
                life.hasTraffic = true;
                life.startSettled(2);
                for (int round = 0; round < 3; round++) {
                    life.traffic.reshapes = true;
                    for (long left = life.between(20, 100); left > 0; left--) {
                        life.traffic.callSoon(life.pick(life.instances));
                        life.threads.sleep(life.between(0, SECOND / 20));
                    }
                    life.traffic.reshapes = false;
                    life.allowLostMachines();
                    life.all().forEach(Instance::end);
                    life.shards = life.random.nextInt(1, 4);
                    life.traffic.audit(
                            life.startSettled(life.random.nextInt(1, 4)).get(0));
                }
            });
        }
    }

    @Test
    default void aWaitingWriteFailsAndStaysInvisibleDuringAnOutage() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.settings = builder -> builder.requestTimeout(Duration.ofSeconds(1));
            Instance lone = life.startSettled(1).get(0);
            lone.write(BEFORE);
            lone.databaseFault = SimulatedDatabase.Fault.DOWN;

            assertThatThrownBy(() -> lone.write(AFTER)).isInstanceOf(OutcomeUnknownException.class);
            assertThat(lone.read()).isEqualTo(BEFORE);
            life.settle();
        });
    }

    @Test
    default void aLongOutageEndsWithANewBaseAndAnIdleClusterWritesNothing() {
        script(life -> {
            life.hasSmallWriteAheadLog = true;
            life.backupInterval = Duration.ofSeconds(10);
            Instance lone = life.startSettled(1).get(0);
            life.log.awaitShipped(5 * SECOND);
            lone.databaseFault = SimulatedDatabase.Fault.DOWN;
            for (int i = 0; i < 40; i++) {
                lone.write("x".repeat(4_000));
                life.pass(SECOND / 4);
            }
            assertThat(((EmbeddedNode) lone.node).storage().log().sizeBytes()).isLessThan(80_000);
            assertThat(lone.node.statistics().backupAge().orElseThrow()).isGreaterThan(Duration.ofSeconds(9));

            life.settle();
            life.log.awaitShipped(5 * SECOND);
            assertThat(life.log.gaps).isEqualTo(1);
            life.log.awaitSilence();
            assertThat(life.checks.leftovers()).isNull();
        });
    }

    @Test
    default void aDamagedSegmentIsNotSkippedWithoutAnOperator() {
        script(life -> {
            life.logLimits = LogLimits.DEFAULT;
            life.backupInterval = Duration.ofSeconds(10);
            Instance old = life.startSettled(1).get(0);
            old.write(BEFORE);
            life.eventually(() -> assertThat(life.log.read().points()).hasSize(2));
            Set<String> older = Set.copyOf(life.database.streams.keySet());
            old.write(AFTER);
            life.stopAndWait(life.all());
            life.database.tamper();
            life.database.streams.replaceAll((name, bytes) -> older.contains(name) ? bytes : new byte[bytes.length]);

            Instance next = life.startSome(1).get(0);
            next.awaitProblem("missing or damaged");
            life.allowLoss();
            life.settle();
            assertThat(next.read()).isEqualTo(BEFORE);
        });
    }

    @Test
    default void aRolloutThatWaitsReplacesTheBackupsWithTheLog() {
        script(life -> {
            life.writesBackups = true;
            life.startSettled(1).get(0).write(BEFORE);
            life.stopAndWait(life.all());
            life.startSettled(1);

            life.writesBackups = false;
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            Episode.ROLLOUT.run(life);
            Instance upgraded = life.instances.get(0);
            life.eventually(() -> assertThat(life.log.read().isCompleteFor(upgraded.clusterId()))
                    .isTrue());
            upgraded.write(AFTER);
            upgraded.end();

            life.checks.failureIsAllowed = true;
            assertThat(life.startSettled(1).get(0).read()).isEqualTo(AFTER);
        });
    }

    @Test
    default void disposableInstancesRestoreTheLogOfLostVolumes() {
        script(life -> {
            life.founding = Founding.SEEDS;
            life.usesVolumes = true;
            life.startSettled(3).get(0).write(BEFORE);
            life.log.awaitShipped(5 * SECOND);
            life.pass(SECOND);
            life.all().forEach(Instance::end);

            life.usesVolumes = false;
            life.allowLoss();
            assertThat(life.startSettled(1).get(0).read()).isEqualTo(BEFORE);
        });
    }
}
