package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.AFTER;
import static io.elastickv.embedded.internal.simulation.life.Scripts.BEFORE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Scripted lives in which each kind of stored object is deleted, truncated and corrupted. */
interface DamageScripts {
    @Test
    default void aVerificationRepairsAnyDamageOfABusyCluster() {
        forEachDamage(DamageScripts::verifyAndKill);
    }

    @Test
    default void aVerificationRepairsAnyDamageOfAnIdleCluster() {
        script(life -> {
            startWithHistory(life);
            for (Damage damage : allDamage()) {
                life.serving(life.all());
                if (damage.part() == Damage.Part.SEGMENT) {
                    life.isIdle = true; // A log that has fallen silent has no segments.
                    life.awaitClosely(() -> !damage.targets(life).isEmpty());
                } else {
                    life.log.awaitSilence();
                }
                assertThat(damage.targets(life)).isNotEmpty();
                DamageScenarios.beforeVerification(life, damage);
            }
        });
    }

    @Test
    default void aStopRepairsAnyDamage() {
        forEachDamage(DamageScenarios::beforeStop);
    }

    @Test
    default void damageAfterAStopLosesNoMoreThanNecessaryAndNothingSilently() {
        forEachDamage(DamageScenarios::afterStop);
    }

    @Test
    default void aRestoreRepeatsOnlyTheDownloadThatHasBroken() {
        script(life -> {
            life.logLimits = new LogLimits(1, 1_000, 1_000, 200, 1_000_000);
            life.startSettled(1);
            life.pass(20 * SECOND);

            DamageScenarios.breakDownloads(life, 1);

            // The restore also opens the last stream to find out whether the whole meeting place is down.
            life.database.downloads.remove(Collections.max(life.database.downloads.keySet()));
            assertThat(life.database.downloads.values())
                    .hasSizeGreaterThan(8)
                    .contains(4)
                    .allMatch(count -> count <= 4);
        });
    }

    @Test
    default void afterTheFirstIntervalTheStatesNeverAllDependOnOneObject() {
        script(life -> {
            startWithHistory(life);
            for (int step = 0; step < 60; step++) {
                life.isIdle = step >= 30;
                if (step == 15) {
                    life.stopAndWait(life.all());
                    life.startSome(1);
                }
                assertThat(life.log.indispensable()).isEmpty();
                life.pass(life.between(0, 3 * SECOND / 2));
            }
        });
    }

    @Test
    default void aRestoreFromTheSpareRepairsTheBaseBeforeAnyVerification() {
        script(life -> {
            startWithHistory(life);
            life.stopAndWait(life.all());
            life.database.tamper();
            Set<String> needed = life.log.readByRestore();
            life.database.streams.replaceAll(
                    (name, bytes) -> needed.contains(name) && name.contains("-base") ? new byte[bytes.length] : bytes);
            life.backupInterval = Duration.ofMinutes(15);
            life.logLimits = LogLimits.DEFAULT;

            life.awaitReady(life.startSome(1));

            life.log.awaitShipped(5 * SECOND);
        });
    }

    @Test
    default void aVerificationAlsoRepairsTheRecordsBeyondTheTail() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.logLimits = new LogLimits(40, 1_000, 100_000, 200, 1_000_000);
            life.isIdle = true;
            Instance lone = life.startSettled(1).get(0);
            String cluster = lone.clusterId();
            while (life.log.readByRestore().contains("log-tail-5")
                    || !life.database.logRecords.containsKey("log-tail-39")) {
                lone.write(BEFORE);
            }
            life.database.logRecords.remove("log-tail-30");
            life.pass(80 * SECOND);

            for (int i = 0; i < 40; i++) {
                lone.write(AFTER);
                assertThat(life.log.read().isCompleteFor(cluster))
                        .as("%s", life.log.read().damage())
                        .isTrue();
            }
        });
    }

    private static void verifyAndKill(Life life, Damage damage) {
        DamageScenarios.beforeVerification(life, damage);
        life.checks.failureIsAllowed = true;
        if (!life.allWait(MeetingPlaceWait.WHEN_ALONE)) {
            life.allowLoss();
        }
        life.all().forEach(Instance::end);
        life.startSettled(1);
        Episode.LOST_LONE_INSTANCE.run(life);
        life.settle();
    }

    private static List<Damage> allDamage() {
        return Stream.of(Damage.Part.values())
                .flatMap(part -> Stream.of(Damage.Kind.values()).map(kind -> new Damage(part, kind)))
                .toList();
    }

    private static void forEachDamage(BiConsumer<Life, Damage> scenario) {
        for (Damage damage : allDamage()) {
            assertThatCode(() -> script(life -> {
                        // The lives of one seed should differ in more than their damage.
                        life.random.longs(allDamage().indexOf(damage)).forEach(life::note);
                        startWithHistory(life);
                        assertThat(damage.targets(life)).isNotEmpty();
                        scenario.accept(life, damage);
                        life.traffic.audit(life.instances.get(0));
                    }))
                    .as("%s", damage)
                    .doesNotThrowAnyException();
        }
    }

    /** Starts one instance, and waits until the first interval has passed. */
    private static void startWithHistory(Life life) {
        life.waits = List.of(life.pick(List.of(MeetingPlaceWait.NEVER, MeetingPlaceWait.WHEN_ALONE)));
        life.hasTraffic = true;
        life.backupInterval = Duration.ofSeconds(5);
        life.startSettled(1);
        life.log.awaitShipped(5 * SECOND);
        life.pass(9 * SECOND);
    }
}
