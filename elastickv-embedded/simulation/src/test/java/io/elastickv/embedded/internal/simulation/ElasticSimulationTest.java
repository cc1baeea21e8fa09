package io.elastickv.embedded.internal.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs many seeds of {@link Simulation} in which shards split, merge and move while faults occur. The placement driver
 * runs on the node that leads the catalog. {@code -Dsim.elastic.seeds=N} sets the number of seeds. The properties
 * {@code sim.seed}, {@code sim.faults}, {@code sim.log} and {@code sim.first} work as in
 * {@link WholeStackSimulationTest}.
 */
@Tag("simulation")
@Tag("slow")
@Quiet
@Tag("ci")
class ElasticSimulationTest {

    private static final long FIRST = Long.getLong("sim.first", 1);

    @Test
    @Tag(SeedCount.TAG)
    void theClusterIsSafeAndLiveWhileShardsSplitMergeAndMove() throws InterruptedException {
        Long only = Long.getLong("sim.seed");
        if (only != null) {
            Seeds.replay(scenario(only));
            return;
        }
        int count = SeedCount.of("sim.elastic.seeds", 60);
        RunStatistics figures = Seeds.run(FIRST, count, 1, true);
        // A few seeds can miss a rare situation by chance.
        while (!missing(figures).isEmpty() && figures.seeds() < count + 30) {
            Seeds.add(scenario(FIRST + figures.seeds()), figures);
        }
        check("elastic", figures);
    }

    /** Starts at the seed {@code -Dsim.first}. By default, the soak run uses different seeds than the regular run. */
    @Test
    @Tag("soak")
    void theClusterIsSafeAndLiveOverManySeeds() throws InterruptedException {
        int threads = Integer.getInteger("sim.threads", Runtime.getRuntime().availableProcessors());
        long first = Long.getLong("sim.first", 1_000_000);
        check("elastic, soak", Seeds.run(first, Long.getLong("sim.elastic.soak", 20_000), threads, true));
    }

    @Test
    @Tag(SeedCount.TAG)
    void theSameSeedProducesTheSameRun() {
        for (int seed = 1; seed <= SeedCount.of("sim.replays", 3); seed++) {
            assertThat(digest(seed)).as("seed %d", seed).isEqualTo(digest(seed));
        }
    }

    private static long digest(long seed) {
        Simulation simulation = new Simulation(scenario(seed), Mutation.NONE, null);
        simulation.run();
        return simulation.digest();
    }

    private static Scenario scenario(long seed) {
        return new Scenario(seed, Mutation.NONE, true);
    }

    private static void check(String what, RunStatistics figures) {
        System.out.println(what + ": " + figures);
        figures.assertLeaseCoverage(
                LeaseReads.Situation.RANGE_ON_CALLERS_THREAD,
                LeaseReads.Situation.READ_UNDER_KEY_LEASE,
                LeaseReads.Situation.HOLDER_RECEIVED_SPLIT,
                LeaseReads.Situation.HOLDER_RECEIVED_MERGE);
        assertThat(figures.operations()).isGreaterThan(100 * figures.seeds());
        assertThat(figures.ended("SplitShard DONE")).isGreaterThan(figures.seeds() / 2);
        assertThat(figures.ended("MergeShards DONE")).isGreaterThan(figures.seeds() / 4);
        assertThat(missing(figures)).as("the situations that are too rare").isEmpty();
        assertThat(figures.undecided()).isLessThan(2 + figures.seeds() / 100);
    }

    private static List<RangeCoverage.Situation> missing(RunStatistics figures) {
        return Stream.of(RangeCoverage.Situation.values())
                .filter(situation -> figures.reached(situation) <= figures.seeds() / 30)
                .toList();
    }
}
