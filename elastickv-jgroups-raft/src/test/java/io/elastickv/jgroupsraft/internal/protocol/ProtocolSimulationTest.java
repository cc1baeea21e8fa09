package io.elastickv.jgroupsraft.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.junit.jupiter.api.Assertions.assertAll;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.elastickv.embedded.SeedCount;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/**
 * Runs the safe protocol and its log in a deterministic simulation with random faults.
 *
 * <p>{@code -Dsimulation.seeds=10000} runs more seeds. {@code -Dsimulation.firstSeed=N -Dsimulation.seeds=1
 * -Dsimulation.trace=true} repeats one seed and prints its messages.
 */
@Timeout(value = 12, unit = TimeUnit.HOURS)
@Tag("slow")
final class ProtocolSimulationTest {
    private static final int DEFAULT_SEEDS = 200;
    private static final int SEEDS_PER_BUG = 2_000;
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.elastickv");

    private static Level previousLevel;

    /** The injected faults would otherwise fill the output with errors. */
    @BeforeAll
    static void silenceTheLog() {
        previousLevel = LOGGER.getLevel();
        LOGGER.setLevel(Level.OFF);
    }

    @AfterAll
    static void restoreTheLog() {
        LOGGER.setLevel(previousLevel);
    }

    @Test
    @Tag(SeedCount.TAG)
    void theProtocolIsSafeUnderFaultsAndRecoversAfterThem() {
        long first = Long.getLong("simulation.firstSeed", 0);
        int seeds = SeedCount.of("simulation.seeds", DEFAULT_SEEDS);
        Map<String, Integer> counts = new TreeMap<>();
        List<AssertionError> failures = new ArrayList<>();
        for (long seed = first; seed < first + seeds && failures.size() < 10; seed++) {
            try {
                SimulatedCluster cluster = new Simulation(seed, PlantedBug.NONE).run();
                cluster.counts.forEach((what, count) -> counts.merge(what, count, Integer::sum));
                counts.merge("leader", cluster.checker.leaderCount(), Integer::sum);
            } catch (AssertionError | RuntimeException e) {
                System.out.println("Seed " + seed + " failed.");
                failures.add(new AssertionError("Seed " + seed + " failed. " + e.getMessage(), e));
            }
        }
        System.out.println("Events in " + seeds + " simulations: " + counts);
        assertAll(failures.stream().map(failure -> () -> {
            throw failure;
        }));

        if (seeds >= DEFAULT_SEEDS) {
            // These checks fail if a change makes the simulation miss the situations that it is meant to test.
            assertThat(counts.get("recovery")).isGreaterThan(seeds * 9 / 10);
            for (String event : List.of(
                    "write",
                    "read",
                    "leader",
                    "crash",
                    "crash during a write",
                    "lost directory",
                    "compaction",
                    "snapshot transfer",
                    "addServer",
                    "removeServer",
                    "transfer")) {
                assertThat(counts.get(event)).as(event).isGreaterThan(seeds / 20);
            }
        }
    }

    @Test
    void aSeedDeterminesTheWholeRun() {
        for (long seed = 0; seed < 3; seed++) {
            assertThat(new Simulation(seed, PlantedBug.NONE).run().fingerprint())
                    .isEqualTo(new Simulation(seed, PlantedBug.NONE).run().fingerprint());
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void findsAPlantedBug(PlantedBug bug) {
        for (long seed = bug.promisingSeed; seed < bug.promisingSeed + SEEDS_PER_BUG; seed++) {
            try {
                new Simulation(seed, bug).run();
            } catch (SimulationChecker.Violation found) {
                if (!bug.isShownBy(found.rule)) {
                    continue;
                }
                System.out.println(bug + " was found with seed " + seed + ". "
                        + found.getMessage().lines().findFirst().orElseThrow());
                assertThatCode(new Simulation(seed, PlantedBug.NONE)::run)
                        .as("the same seed without the bug")
                        .doesNotThrowAnyException();
                return;
            }
        }
        throw new AssertionError("The simulation did not find " + bug + " in " + SEEDS_PER_BUG + " seeds.");
    }
}
