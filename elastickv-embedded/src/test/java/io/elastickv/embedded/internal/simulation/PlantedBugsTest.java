package io.elastickv.embedded.internal.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that the simulation finds each {@link PlantedBug} within a bounded number of seeds. A stuck cluster counts as
 * a detection only for bugs that have no other symptom.
 */
@Tag("simulation")
@Tag("slow")
@Quiet
@Tag("extended")
class PlantedBugsTest {

    private static final int SEEDS = Integer.getInteger("sim.bug.seeds", 1_000);

    /**
     * The seeds that most recently exposed the rare bugs. The test tries such a seed first, and searches all seeds if
     * that seed does not expose the bug.
     */
    private static final Map<PlantedBug, Integer> SHOWN_BY = Map.of(
            PlantedBug.READS_WITHOUT_A_ROUND, 16,
            PlantedBug.READS_BEFORE_THE_NOOP, 31,
            PlantedBug.THE_LOG_IS_READ_BEFORE_IT_IS_WRITTEN, 43,
            PlantedBug.WIPED_NODES_COME_BACK_AS_THEMSELVES, 27,
            PlantedBug.SESSIONS_ARE_NOT_HANDED_OVER, 16,
            PlantedBug.DRIVERS_ARE_NOT_FENCED, 98,
            PlantedBug.TIME_STAYS_BEHIND_IN_A_MERGE, 177);

    @ParameterizedTest
    @EnumSource
    void aPlantedBugIsFound(PlantedBug bug) {
        String found = null;
        int seed = SHOWN_BY.getOrDefault(bug, 1);
        int next = seed == 1 ? 2 : 1;
        int stuck = 0;
        long began = System.nanoTime();
        while (true) {
            try {
                new Simulation(new Scenario(seed, bug.mutation, bug.mutation.needsElasticity()), bug.mutation, null)
                        .run();
            } catch (Violation e) {
                String message = String.valueOf(e.getMessage());
                if (message.startsWith("liveness") && !bug.mutation.onlyViolatesLiveness()) {
                    stuck++;
                } else {
                    found = message;
                }
            }
            if (found != null || next > SEEDS) {
                break;
            }
            seed = next++;
        }
        System.out.printf(
                "| %s | %s | %d | %s | %.1f s, %d stuck%n",
                bug,
                "whole stack",
                seed,
                found == null ? "NOT FOUND" : found.lines().findFirst().orElseThrow(),
                (System.nanoTime() - began) / 1e9,
                stuck);
        assertThat(found).as("%s in %d seeds", bug, SEEDS).isNotNull();
    }
}
