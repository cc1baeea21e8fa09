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
@Tag("ci")
class PlantedBugsTest {

    private static final int SEEDS = Integer.getInteger("sim.bug.seeds", 1_000);

    /**
     * For each rare bug, the seed that most recently exposed the bug. The test tries that seed first. If the bug does
     * not show, the test searches all seeds.
     */
    private static final Map<Enum<?>, Integer> SHOWN_BY = Map.ofEntries(
            Map.entry(PlantedBug.VOTES_ARE_FORGOTTEN, 8),
            Map.entry(PlantedBug.FOLLOWERS_COMMIT_WHAT_IS_NOT_VERIFIED, 8),
            Map.entry(PlantedBug.TIME_RUNS_BACKWARDS, 6),
            Map.entry(PlantedBug.READS_WITHOUT_A_ROUND, 65),
            Map.entry(PlantedBug.READS_BEFORE_THE_NOOP, 31),
            Map.entry(PlantedBug.THE_LOG_IS_READ_BEFORE_IT_IS_WRITTEN, 132),
            Map.entry(PlantedBug.CHECKPOINTS_WITHOUT_COPY_ON_WRITE, 96),
            Map.entry(PlantedBug.WIPED_NODES_COME_BACK_AS_THEMSELVES, 243),
            Map.entry(PlantedBug.SESSIONS_ARE_NOT_HANDED_OVER, 8),
            Map.entry(PlantedBug.DRIVERS_ARE_NOT_FENCED, 85),
            Map.entry(PlantedBug.TIME_STAYS_BEHIND_IN_A_MERGE, 85),
            Map.entry(PlantedServiceBug.LEASES_EXPIRE_EARLY, 59),
            Map.entry(PlantedServiceBug.THE_RESOLVER_ABORTS_COMMITTED_TRANSACTIONS, 18),
            Map.entry(PlantedServiceBug.READ_ONLY_KEYS_ARE_NOT_VALIDATED, 10),
            Map.entry(PlantedServiceBug.FUNCTION_RESULTS_ARE_NOT_STORED, 14),
            Map.entry(PlantedHandOverBug.A_CRASHED_NODE_IS_AWAITED, 2),
            Map.entry(PlantedLeaseBug.A_LEASE_SURVIVES_A_SPLIT, 2),
            Map.entry(PlantedLeaseBug.FOLLOWERS_ANSWER_BEFORE_THE_LEADERS_SYNC, 16),
            Map.entry(PlantedRangeBug.A_MERGE_RESTORES_DELETED_RANGES, 4),
            Map.entry(PlantedRangeBug.PAGES_OF_MOVED_PARTITIONS_ARE_EMPTY, 2),
            Map.entry(PlantedRangeBug.RANGE_READS_WITHOUT_CONFIRMATION, 8));

    @ParameterizedTest
    @EnumSource
    void aPlantedBugIsFound(PlantedBug bug) {
        search(bug, bug.mutation, "");
    }

    @ParameterizedTest
    @EnumSource
    void aPlantedRangeBugIsFoundInTheHistoryOfAPartition(PlantedRangeBug bug) {
        search(bug, bug.mutation, PartitionWorkload.PROPERTY);
    }

    @ParameterizedTest
    @EnumSource
    void aPlantedServiceBugIsFoundByItsSymptom(PlantedServiceBug bug) {
        search(bug, bug.mutation, bug.symptom);
    }

    @ParameterizedTest
    @EnumSource
    void aPlantedHandOverBugIsFoundByItsSymptom(PlantedHandOverBug bug) {
        search(bug, bug.mutation, bug.symptom);
    }

    @ParameterizedTest
    @EnumSource
    void aPlantedLeaseBugIsFoundByItsSymptom(PlantedLeaseBug bug) {
        search(bug, bug.mutation, bug.symptom);
    }

    /** Runs seeds until one reports a violation whose message starts with {@code property}. */
    private static void search(Enum<?> bug, Mutation mutation, String property) {
        String found = null;
        int seed = SHOWN_BY.getOrDefault(bug, 1);
        int next = seed == 1 ? 2 : 1;
        int stuck = 0;
        long began = System.nanoTime();
        while (true) {
            try {
                Scenario scenario = bug instanceof PlantedHandOverBug
                        ? Scenario.withHandOvers(seed, mutation)
                        : mutation.workloads().isEmpty()
                                ? new Scenario(seed, mutation, mutation.needsElasticity())
                                : Scenario.withServices(seed, mutation);
                new Simulation(scenario, mutation, null).run();
            } catch (Violation e) {
                String message = String.valueOf(e.getMessage());
                if (message.startsWith("liveness")
                        && !mutation.onlyViolatesLiveness()
                        && !property.startsWith("liveness")) {
                    stuck++;
                } else if (message.startsWith(property)) {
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
