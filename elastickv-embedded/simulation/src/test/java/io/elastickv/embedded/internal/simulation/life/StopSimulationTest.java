package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.AFTER;
import static io.elastickv.embedded.internal.simulation.life.Scripts.BEFORE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.PATIENCE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.onVolumes;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Grant;
import io.elastickv.embedded.MeetingPlaceWait;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripted lives in which a stopping application is busy with its last requests until the platform kills it. */
@Tag("simulation")
class StopSimulationTest {
    /** Longer than the grace period, as with an open stream. */
    private static final long ENDLESS = 60 * SECOND;

    private static final String COMING_LOSS = "will be lost";

    @BeforeAll
    static void prepare() {
        InstanceLogs.install();
    }

    @ParameterizedTest
    @CsvSource({"WHEN_ALONE, 3, 2", "WHEN_ALONE, 3, 3", "ALWAYS, 3, 2", "NEVER, 3, 2", "NEVER, 2, 2"})
    void stoppingInstancesServeUntilTheyAreKilledAndLoseNothing(MeetingPlaceWait wait, int size, int stopped) {
        script(life -> {
            life.waits = List.of(wait);
            List<Instance> all = life.startSettled(size);
            List<Instance> stopping = life.shuffled(all).subList(0, stopped);
            Instance busy = stopping.get(0);
            Grant lock =
                    busy.ask(node -> busy.join(node.coordination().mutex("a").acquireAsync()));
            life.counters.requireService(busy);
            all.stream().filter(one -> !stopping.contains(one)).forEach(life.counters::requireService);

            stopping.forEach(one -> one.stop(ENDLESS));
            life.pass(27 * SECOND);
            assertThat(lock.isHeld()).isTrue();
            busy.tell(node -> busy.join(lock.closeAsync()));
            busy.write(AFTER);
            life.pass(4 * SECOND);

            assertThat(stopping).allMatch(Instance::isDead);
            assertThat(continueAfterStop(life).read()).isEqualTo(AFTER);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aKillRightAfterThePreparationLosesNothing(int stopped) {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            List<Instance> stopping = life.shuffled(life.startSettled(3)).subList(0, stopped);

            stopping.forEach(one -> one.stop(ENDLESS));
            stopping.forEach(one -> one.tell(node ->
                    assertThat(node.prepareToStop(Duration.ofSeconds(2))).isTrue()));
            stopping.get(0).write(AFTER);
            life.hasLateStop = true;
            life.checks.failureIsAllowed = true;
            stopping.forEach(Instance::endStop);

            assertThat(continueAfterStop(life).read()).isEqualTo(AFTER);
        });
    }

    /** The instances begin their stops at random times, and are busy for random times. Some are killed early. */
    @ParameterizedTest
    @EnumSource(names = {"WHEN_ALONE", "ALWAYS"})
    void overlappingStopsLoseNothing(MeetingPlaceWait wait) {
        script(life -> {
            life.waits = List.of(wait);
            life.startSettled(life.random.nextInt(1, 6));
            life.hasLateStop = true;
            life.checks.failureIsAllowed = true;

            for (Instance one : life.shuffled(life.chance(2) ? life.all() : life.some())) {
                one.stop(life.between(0, life.pick(List.of(SECOND, 5 * SECOND, ENDLESS))));
                if (life.chance(3)) {
                    life.threads.time.after(life.between(SECOND, 10 * SECOND), one::endStop);
                }
                life.pass(life.between(0, life.pick(List.of(MILLI, SECOND, 5 * SECOND))));
                life.startSome(life.chance(5) ? 1 : 0);
            }
            life.pass(31 * SECOND);

            continueAfterStop(life);
        });
    }

    /** After 400 ms, the busy instance is being drained. After 4 s, it has left the cluster and only forwards calls. */
    @ParameterizedTest
    @CsvSource({"WHEN_ALONE, 400", "NEVER, 4000"})
    void theClusterLastsUntilTheBusiestInstanceHasFinished(MeetingPlaceWait wait, int leadMillis) {
        script(life -> {
            life.waits = List.of(wait);
            List<Instance> all = life.shuffled(life.startSettled(3));
            Instance busy = all.get(0);

            busy.stop(16 * SECOND);
            life.pass(leadMillis * MILLI);
            all.subList(1, 3).forEach(one -> one.stop(life.between(0, 500 * MILLI)));
            life.pass(15 * SECOND - leadMillis * MILLI);
            busy.write(AFTER);
            life.await("a stop does not end", 5 * SECOND, () -> life.instances.isEmpty() ? null : "" + life.instances);

            assertThat(life.database.values("state")).containsExactly("STOPPED");
            assertThat(continueAfterStop(life).read()).isEqualTo(AFTER);
        });
    }

    @Test
    void aSuccessorTakesOverFromTheOnlyInstanceDuringItsLastRequests() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            Instance old = life.startSettled(1).get(0);
            life.counters.requireService(old);
            old.stop(ENDLESS);
            life.pass(5 * SECOND);

            Instance next = life.startSome(1).get(0);
            life.pass(15 * SECOND);

            assertThat(next.members()).containsExactly(next.hostName());
            life.counters.requireService(next);
            life.pass(15 * SECOND);
        });
    }

    @Test
    void aNodeWithAVolumeKeepsItsReplicasWhenItPreparesToStop() {
        onVolumes(Founding.SEEDS, life -> {
            Instance one = life.startSettled(3).get(0);
            List<String> members = one.members();

            one.tell(node -> assertThat(node.prepareToStop(PATIENCE)).isTrue());
            life.pass(10 * SECOND);

            assertThat(one.members()).isEqualTo(members);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "WHEN_ALONE, 2, false, true",
        "WHEN_ALONE, 2, true, true",
        "WHEN_ALONE, 1, true, false",
        "ALWAYS, 2, true, false"
    })
    void aStopDuringAnOutageOfTheMeetingPlaceReportsOnlyARealLoss(
            MeetingPlaceWait wait, int stopped, boolean prepares, boolean loses) {
        script(life -> {
            life.waits = List.of(wait);
            List<Instance> all = life.startSettled(2);
            life.pass(5 * SECOND);
            all.get(0).write(BEFORE);
            all.forEach(one -> one.databaseFault = SimulatedDatabase.Fault.DOWN);
            life.pass(5 * SECOND);

            all.subList(0, stopped).forEach(one -> one.stop(prepares ? Long.valueOf(ENDLESS) : null));
            life.pass(10 * SECOND);

            assertThat(all.get(0).warnings.stream().filter(line -> line.contains(COMING_LOSS)))
                    .hasSize(loses ? 1 : 0);
        });
    }

    /** Starts an instance if none is left, and returns an instance that serves. No operator helps. */
    private static Instance continueAfterStop(Life life) {
        life.checks.failureIsAllowed = true;
        life.startSome(life.instances.isEmpty() ? 1 : 0);
        life.settle();
        return life.instances.get(0);
    }
}
