package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripted lives of rollouts and scale-ins, mostly with copies that take long. */
interface LargeDataScripts {

    @Test
    default void aRolloutInThreeZonesNeedsNoMeetingPlace() {
        script(life -> {
            FleetLife.promise(life);
            List<Instance> old = Stream.of("a", "b", "c")
                    .map(zone -> life.startOn(new Machine(zone + 1, zone)))
                    .toList();
            life.settle();
            life.pass(5 * SECOND);
            old.forEach(one -> one.databaseFault = SimulatedDatabase.Fault.DOWN);
            life.pass(10 * SECOND);
            for (Instance stopped : old) {
                String zone = stopped.machine.zone();
                life.settings = builder -> builder.discovery(() -> List.of(stopped.endpoint()));
                Instance successor = life.startOn(new Machine(zone + 2, zone));
                successor.databaseFault = SimulatedDatabase.Fault.DOWN;
                life.awaitReady(List.of(successor));
                life.stopAndWait(List.of(stopped));
                assertThat(successor.members()).hasSize(3);
                successor.write(zone);
            }
        });
    }

    @Test
    default void aNewInstanceOfALargeClusterIsReadyOnlyAfterTheCopies() {
        script(life -> {
            life.shards = 4;
            life.hasLargeShards = true;
            List<Instance> old = life.startSettled(8);
            old.get(0).write(Scripts.BEFORE);
            life.pass(10 * SECOND);
            life.copyNanos = 8 * SECOND;
            String voter = old.get(0).replicas().get(0).get(0);
            old.stream().filter(one -> one.toString().equals(voter)).forEach(Instance::stop);
            Instance added = life.startSome(1).get(0);
            added.awaitProblem("still copying");
            life.awaitReady(List.of(added));
        });
    }

    @Test
    default void aScaleInFromTwelveToThreeWithThreeGigabytesFailsNoCall() {
        script(life -> {
            LoadedFleet fleet = new LoadedFleet(life, 12, 3_000);
            fleet.deployment.scaleTo(3);
            fleet.awaitComplete();
        });
    }

    /** The order in which the platform stops the instances decides whether a rollout needs three or four copies. */
    @Test
    @Tag("extended")
    default void aRolloutOfTwelveWithEightGigabytesFailsNoCall() {
        DoubleSummaryStatistics copies = new DoubleSummaryStatistics();
        Consumer<Life> rollout = life -> copies.accept(new LoadedFleet(life, 12, 8_000).rollOut());
        for (long seed = 0; seed < 4; seed++) {
            assertThat(Scripts.run(seed, Life.Bug.NONE, rollout))
                    .as("seed %d", seed)
                    .isNull();
        }
        assertThat(copies.getAverage()).isLessThanOrEqualTo(3.75);
    }

    @Test
    @Tag("extended")
    default void aRolloutOfTwelveCopiesLittleMoreThanItsReplicas() {
        script(life -> assertThat(new LoadedFleet(life, 12, 1).rollOut()).isLessThanOrEqualTo(3.75));
    }

    @Test
    @Tag("extended")
    default void aRolloutOfSixCopiesTheDataAtMostSixTimes() {
        script(life -> assertThat(new LoadedFleet(life, 6, 1).rollOut()).isLessThanOrEqualTo(6));
    }
}
