package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.AFTER;
import static io.elastickv.embedded.internal.simulation.life.Scripts.BEFORE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ClusterEvent;
import io.elastickv.embedded.MeetingPlaceWait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripted lives in which a founder or the cluster's record is lost. */
interface RecordScripts {
    @ParameterizedTest
    @CsvSource({"true,false", "false,false", "true,true"})
    default void aKillDuringARestoreCostsNoMoreThanAnotherKill(boolean stops, boolean successorWaits) {
        script(life -> {
            endCluster(life, stops);
            Instance founder = awaitFounding(life, life.startSome(1).get(0));
            for (int kill = 0; kill < 3; kill++) {
                if (successorWaits) {
                    life.startSome(1);
                    life.pass(life.between(5, 40) * SECOND);
                }
                life.pass(SECOND);
                founder.end();
                long killedNanos = life.now();

                founder = awaitFounding(life, (successorWaits ? life.all() : life.startSome(1)).get(0));

                // A connected node must first notice that the connection is dead.
                assertThat(life.now() - killedNanos).isLessThan((successorWaits ? 12 : 9) * SECOND);
            }
            finishRestore(life);
        });
    }

    @Test
    default void aSlowFounderKeepsItsClaimEvenIfItIsUnreachable() {
        script(life -> {
            endCluster(life, true);
            Instance founder = awaitFounding(life, life.startSome(1).get(0));
            life.database.isDistant = true;
            life.startSome(2);

            for (int second = 0; second < 60; second++) {
                if (second == 30) {
                    life.isolate(List.of(founder));
                }
                life.pass(SECOND);
                assertThat(isFounder(life, founder)).isTrue();
            }
            finishRestore(life);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300, 450, 600, 800})
    default void aPausedFounderHarmsNeitherItsSuccessorNorTheLog(int pausesAfterMillis) {
        script(life -> {
            endCluster(life, true);
            life.database.streamsAreUnreadable = false;
            Instance paused = awaitFounding(life, life.startSome(1).get(0));
            life.threads.sleep(pausesAfterMillis * SECOND / 1_000);
            paused.setPaused(true);
            Instance next = life.startSome(1).get(0);
            next.awaitReady();
            assertThat(next.read()).isEqualTo(BEFORE);
            next.write(AFTER);

            life.settle();

            life.stopAndWait(life.all());
            assertThat(life.startSettled(1).get(0).read()).isEqualTo(AFTER);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    default void aMemberRepairsALostRecordEvenIfANewcomerReadsItFirst(boolean damages) {
        script(life -> {
            life.acceptsLoss = true;
            Instance member = life.startSettled(1).get(0);
            member.write(BEFORE);
            life.log.awaitShipped(5 * SECOND);
            recordLoss(member, damages).run();
            life.settle();

            recordLoss(member, damages).run();
            member.setPaused(true);
            Instance added = life.startSome(1).get(0);
            life.pass(4 * SECOND);
            life.settle();

            assertThat(added.clusterId()).isEqualTo(member.clusterId());
            assertThat(added.read()).isEqualTo(BEFORE);
        });
    }

    @ParameterizedTest
    @CsvSource({"false,false", "true,false", "false,true"})
    default void aLostRecordIsAReportedLossIfTheWritesHaveNotWaited(boolean damages, boolean backups) {
        script(life -> {
            life.writesBackups = backups;
            life.generatesSecret = damages;
            Instance old = life.startSettled(1).get(0);
            old.write(BEFORE);
            Runnable loss = recordLoss(old, damages);
            life.stopAndWait(life.all());
            loss.run();

            Instance next = life.startSome(1).get(0);

            next.awaitProblem("the record 'cluster'", "missing or damaged");
            life.allowLoss();
            finishRestore(life);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"stop", "kill", "pause", "restart", "restore"})
    default void aLostRecordLosesNothingIfTheWritesHaveWaited(String end) {
        script(life -> {
            endCluster(life, false);
            Instance old = life.startSome(1).get(0);
            finishRestore(life);
            Runnable loss = recordLoss(old, life.chance(2));
            life.checks.failureIsAllowed = true;
            switch (end) {
                case "stop", "restore" -> life.stopAndWait(life.all());
                case "pause" -> old.setPaused(true);
                default -> old.end();
            }
            if (end.equals("restore")) {
                String cluster = life.log.read().cluster();
                life.startSome(1);
                life.awaitClosely(() -> !life.log.read().cluster().equals(cluster));
            }
            loss.run();

            Instance next = end.equals("restart")
                    ? life.restart(old, true)
                    : life.startSome(1).get(0);

            next.awaitReady();
            assertThat(next.read()).isEqualTo(BEFORE);
            next.write(AFTER);
            life.settle();
            assertThat(life.all()).extracting(Instance::read).containsOnly(AFTER);
        });
    }

    @Test
    default void aLossNamesTheMissingStreamAndEndsWhenTheStreamIsBack() {
        script(life -> {
            endCluster(life, true);
            life.database.streamsAreUnreadable = false;
            Map<String, byte[]> streams = Map.copyOf(life.database.streams);
            life.database.tamper();
            life.database.streams.keySet().removeIf(name -> name.contains("-base"));
            Instance blocked = life.startSome(1).get(0);
            blocked.awaitProblem("missing or damaged", "-base");
            life.eventually(() -> assertThat(blocked.events(ClusterEvent.MajorityLost.class))
                    .anyMatch(event -> event.description().contains("-base")));

            life.database.streams.putAll(streams);
            life.restart(blocked, true);

            finishRestore(life);
        });
    }

    @Test
    default void aLossNamesTheMissingTailAfterACrashAndEndsWhenTheTailIsBack() {
        script(life -> {
            endCluster(life, false);
            life.pass(SECOND);
            life.database.tamper();
            var tail = life.database.logRecords.remove("log-tail-0");
            Instance blocked = life.startSome(1).get(0);
            blocked.awaitProblem("without a regular stop", "log-tail-0");

            life.database.logRecords.put("log-tail-0", tail);
            life.restart(blocked, true);

            finishRestore(life);
        });
    }

    @Test
    default void aNewNodeDeletesTheStreamOfAnInterruptedAccessCheck() {
        script(life -> {
            life.database.streams.put("check-0123", new byte[1]);

            life.startSettled(1);

            life.eventually(
                    () -> assertThat(life.database.streams.keySet()).noneMatch(name -> name.startsWith("check-")));
        });
    }

    /** Leaves a complete log, whose restore makes no progress until {@link #finishRestore}. */
    private static void endCluster(Life life, boolean stops) {
        life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
        life.startSettled(1).get(0).write(BEFORE);
        if (stops) {
            life.stopAndWait(life.all());
        }
        life.all().forEach(Instance::end);
        life.checks.failureIsAllowed = true;
        life.database.streamsAreUnreadable = true;
    }

    private static void finishRestore(Life life) {
        life.database.streamsAreUnreadable = false;
        life.settle();
        assertThat(life.all()).extracting(Instance::read).containsOnly(BEFORE);
    }

    private static Instance awaitFounding(Life life, Instance instance) {
        life.awaitClosely(() -> isFounder(life, instance));
        return instance;
    }

    private static boolean isFounder(Life life, Instance instance) {
        String start = life.database.values("founder").get(0) + " " + instance + " ";
        return life.database.values("instance").stream().anyMatch(line -> line.startsWith(start));
    }

    /** Returns an action that truncates or deletes the cluster's record, also after the instance has ended. */
    private static Runnable recordLoss(Instance instance, boolean damages) {
        SimulatedDatabase database = instance.life.database;
        SimulatedDatabase copy = new SimulatedDatabase(instance.life);
        if (damages) {
            instance.tell(node -> {
                try {
                    copy.new Connection(instance).compareAndSet("cluster", null, "elastickv-clu");
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
        return () -> {
            copy.logRecords.putAll(database.logRecords);
            copy.streams.putAll(database.streams);
            database.restore(copy);
        };
    }
}
