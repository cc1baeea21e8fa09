package io.elastickv.embedded.internal.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs many seeds of {@link Simulation}. These system properties control the run:
 *
 * <ul>
 *   <li>{@code -Dsim.seed=N} replays one seed.
 *   <li>{@code -Dsim.faults=1,2} injects only the listed faults of that seed.
 *   <li>{@code -Dsim.log=true} enables the nodes' logging.
 *   <li>{@code -Dsim.stack.seeds=N} sets the number of seeds.
 *   <li>{@code -Dsim.first=N} sets the first seed.
 * </ul>
 */
@Tag("simulation")
@Tag("slow")
@Quiet
class WholeStackSimulationTest {

    private static final long FIRST = Long.getLong("sim.first", 1);

    @Test
    @Tag(SeedCount.TAG)
    void theStackIsSafeAndLiveUnderFaults() throws InterruptedException {
        Long only = Long.getLong("sim.seed");
        if (only != null) {
            Seeds.replay(new Scenario(only));
            return;
        }
        check("whole stack", Seeds.run(FIRST, SeedCount.of("sim.stack.seeds", 1_000), 1, false));
    }

    /** Starts at the seed {@code -Dsim.first}. By default, the soak run uses different seeds than the regular run. */
    @Test
    @Tag("soak")
    void theStackIsSafeAndLiveOverManySeeds() throws InterruptedException {
        int threads = Integer.getInteger("sim.threads", Runtime.getRuntime().availableProcessors());
        long first = Long.getLong("sim.first", 1_000_000);
        check("whole stack, soak", Seeds.run(first, Long.getLong("sim.stack.soak", 80_000), threads, false));
    }

    /** In this seed, a replica's addition never commits, and the replica is then no longer wanted. */
    @Test
    void settlesAfterAnAbandonedMove() {
        Simulation simulation = new Simulation(1_005_831);

        simulation.run();

        assertThat(simulation.operator.abandoned)
                .as("abandoned replicas; without one, the test needs another seed")
                .isPositive();
    }

    @Test
    void theSameSeedProducesTheSameRun() {
        long[] digests = new long[20];
        for (int seed = 0; seed < digests.length; seed++) {
            digests[seed] = digest(seed);
            assertThat(digest(seed)).as("seed %d", seed).isEqualTo(digests[seed]);
        }
        assertThat(Arrays.stream(digests).distinct().count()).isEqualTo(digests.length);
    }

    private static long digest(long seed) {
        Simulation simulation = new Simulation(seed);
        simulation.run();
        return simulation.digest();
    }

    private static void check(String what, RunStatistics figures) {
        System.out.println(what + ": " + figures);
        // The run is only meaningful if the clients made progress and the faults caused elections.
        assertThat(figures.operations()).isGreaterThan(100 * figures.seeds());
        assertThat(figures.elections()).isGreaterThan(2 * figures.seeds());
        assertThat(figures.undecided()).isLessThan(2 + figures.seeds() / 100);
    }
}
