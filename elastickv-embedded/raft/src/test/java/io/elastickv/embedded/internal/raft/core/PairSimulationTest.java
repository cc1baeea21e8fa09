package io.elastickv.embedded.internal.raft.core;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the two-voter rule in the core simulation. The system properties are those of {@link SimulationTest}. */
@Tag("simulation")
@Tag("slow")
@Tag("ci")
@Tag(SeedCount.TAG)
class PairSimulationTest {

    private static final long SEEDS = SeedCount.of("sim.seeds", 400);
    private static final long FIRST = Long.getLong("sim.first", 1);
    private static final long FROM = Long.getLong("sim.seed", FIRST);
    private static final long TO = Long.getLong("sim.seed", FIRST + SEEDS - 1);

    @Test
    void oneOfTwoVotersContinuesSafely() {
        Map<String, Integer> totals = new TreeMap<>();
        for (long seed = FROM; seed <= TO; seed++) {
            SimCluster cluster = new SimCluster(seed, SimMutation.PAIRS);
            try {
                cluster.run();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("replay with -Dsim.seed=" + seed + ": " + e.getMessage(), e);
            }
            SimPairs pairs = requireNonNull(cluster.pairs);
            totals.merge("verdicts", pairs.verdicts, Integer::sum);
            totals.merge("claims refused", pairs.refusals, Integer::sum);
            totals.merge("answers lost", pairs.answersLost, Integer::sum);
            totals.merge("partners outlived", pairs.outlived, Integer::sum);
            totals.merge("pending changes adopted", pairs.changesAdopted, Integer::sum);
            totals.merge("last kills survived", pairs.survivedLastKill ? 1 : 0, Integer::sum);
            totals.merge("changes committed", cluster.oracle.changesCommitted, Integer::sum);
        }
        long seeds = TO - FROM + 1;
        System.out.printf("%d seeds: %s%n", seeds, totals);
        if (seeds >= 100) {
            // The run is only meaningful if each of these situations occurred.
            totals.forEach((what, count) -> assertThat((long) count).as(what).isGreaterThan(seeds / 50));
        }
    }
}
