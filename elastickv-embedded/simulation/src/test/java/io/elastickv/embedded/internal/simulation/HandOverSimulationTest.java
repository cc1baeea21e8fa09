package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs many seeds of {@link Simulation} in which a {@link Platform} starts, stops and kills disposable nodes while
 * faults occur. {@code -Dsim.handover.seeds=N} sets the number of seeds. The properties {@code sim.seed},
 * {@code sim.faults}, {@code sim.log} and {@code sim.first} work as in {@link WholeStackSimulationTest}.
 */
@Tag("simulation")
@Tag("slow")
@Quiet
@Tag("ci")
class HandOverSimulationTest {

    @Test
    void theClusterIsSafeAndLiveWhileItsNodesAreReplaced() throws InterruptedException {
        Long only = Long.getLong("sim.seed");
        if (only != null) {
            Seeds.replay(scenario(only));
            return;
        }
        check(Seeds.run(
                Long.getLong("sim.first", 1),
                Long.getLong("sim.handover.seeds", 25),
                1,
                HandOverSimulationTest::scenario));
    }

    @Test
    @Tag("soak")
    void theClusterIsSafeAndLiveOverManySeeds() throws InterruptedException {
        int threads = Integer.getInteger("sim.threads", Runtime.getRuntime().availableProcessors());
        long first = Long.getLong("sim.first", 1_000_000);
        check(Seeds.run(first, Long.getLong("sim.handover.soak", 3_000), threads, HandOverSimulationTest::scenario));
    }

    @Test
    @Tag(SeedCount.TAG)
    void withoutFaultsEveryStopFitsIntoTheGracePeriodOfAPlatform() {
        List<Long> stopNanos = new ArrayList<>();
        for (int seed = 1; seed <= SeedCount.of("sim.stops", 10); seed++) {
            Simulation simulation = new Simulation(scenario(seed), Mutation.NONE, Set.of());
            simulation.run();
            stopNanos.addAll(simulation.platform.stopNanos);
        }
        Collections.sort(stopNanos);
        long medianNanos = stopNanos.get(stopNanos.size() / 2);
        long longestNanos = stopNanos.get(stopNanos.size() - 1);
        System.out.printf(
                "%d stops: median %d ms, longest %d ms%n", stopNanos.size(), medianNanos / MILLI, longestNanos / MILLI);
        assertThat(medianNanos).isLessThan(4 * SECOND);
        assertThat(longestNanos).isLessThan(25 * SECOND);
    }

    @Test
    void theSameSeedProducesTheSameRun() {
        for (int seed = 1; seed < 3; seed++) {
            assertThat(digest(seed)).as("seed %d", seed).isEqualTo(digest(seed));
        }
    }

    private static long digest(long seed) {
        Simulation simulation = new Simulation(scenario(seed), Mutation.NONE, null);
        simulation.run();
        return simulation.digest();
    }

    private static Scenario scenario(long seed) {
        return Scenario.withHandOvers(seed, Mutation.NONE);
    }

    private static void check(RunStatistics figures) {
        System.out.println("hand-over: " + figures.platformEvents() + ", " + figures);
        figures.assertLeaseCoverage(LeaseReads.Situation.HOLDER_RECEIVED_SPLIT);
        assertThat(figures.operations()).isGreaterThan(100 * figures.seeds());
        Set<Platform.Event> expected = EnumSet.allOf(Platform.Event.class);
        if (figures.seeds() < 200) {
            expected.remove(Platform.Event.DECLARED_LOST); // Few seeds reach this event.
        }
        assertThat(figures.platformEvents().keySet()).containsAll(expected);
        assertThat(figures.undecided()).isLessThan(2 + figures.seeds() / 100);
    }
}
