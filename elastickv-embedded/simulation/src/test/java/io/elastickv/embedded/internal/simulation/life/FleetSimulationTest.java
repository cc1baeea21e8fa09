package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs {@linkplain FleetLife fleet lives}, and reports all failing seeds. {@code -Dsim.fleets} and {@code -Dsim.first}
 * select the seeds, {@code -Dsim.instances} fixes the size, and {@code -Dsim.seed} prints the events of one seed.
 */
@Tag("simulation")
class FleetSimulationTest implements FleetScripts {
    private static final int LIVES = 200;

    /** Suspended fleets are rare, so every build runs those among this number of seeds. */
    private static final int SEEDS_FOR_SUSPENSIONS = 50;

    @BeforeAll
    static void prepare() {
        InstanceLogs.install();
    }

    @Test
    @Tag(SeedCount.TAG)
    void thePromiseHolds() {
        assertKept(SeedCount.of("sim.fleets", LIVES), Integer.getInteger("sim.instances", 0));
    }

    @Test
    void furtherSuspendedFleetsKeepThePromise() {
        for (long seed = SeedCount.early(LIVES); seed < SEEDS_FOR_SUSPENSIONS; seed++) {
            FleetLife fleet = new FleetLife(seed, 0, Life.Bug.NONE, false);
            if (fleet.kind == Outage.Kind.SUSPENDED) {
                assertThat(fleet.run()).as("-Dsim.seed=%d", seed).isNull();
            }
        }
    }

    @Test
    @Tag("extended")
    void fiftyInstancesKeepThePromise() {
        assertKept(2, 50);
    }

    @Test
    void theLivesOfEveryBuildFindARuleThatCountsVoters() {
        assertFound(
                Life.Bug.RULE_COUNTS_VOTERS,
                SeedCount.early(LIVES),
                kind -> true,
                LifeChecks.WORD_OF_LOSS,
                LifeChecks.NEEDLESS_LOSS);
    }

    @Test
    void theLivesOfEveryBuildFindAFenceWithOneClock() {
        assertFound(
                Life.Bug.FENCE_HAS_ONE_CLOCK,
                SEEDS_FOR_SUSPENSIONS,
                Outage.Kind.SUSPENDED::equals,
                Counters.TWO_CLUSTERS,
                CounterHistory.LOST_WRITE);
    }

    /** Searches the small fleets first. Leases have their own clocks, so lives with leases prove nothing here. */
    private static void assertFound(Life.Bug bug, int seeds, Predicate<Outage.Kind> kinds, String... violations) {
        boolean found = LongStream.range(0, seeds)
                .mapToObj(seed -> new FleetLife(seed, 0, bug, false))
                .filter(fleet -> kinds.test(fleet.kind) && !fleet.life.leaseReads)
                .sorted(Comparator.comparing(fleet -> fleet.size > 3))
                .anyMatch(fleet -> Stream.of(violations).anyMatch(String.valueOf(fleet.run())::contains));

        assertThat(found).isTrue();
    }

    private static void assertKept(int lives, int instances) {
        Long only = Long.getLong("sim.seed");
        long first = only != null ? only : Long.getLong("sim.first", 0);
        long end = first + (only != null ? 1 : lives);
        List<Long> failed = new ArrayList<>();
        long nanos = 0;
        long downNanos = 0;
        int lateStops = 0;
        for (long seed = first; seed < end; seed++) {
            FleetLife fleet = new FleetLife(seed, instances, Life.Bug.NONE, only != null);
            Throwable violation = fleet.run();
            if (violation != null) {
                System.out.println("-Dsim.seed=" + seed + " (" + fleet + "): " + violation);
                failed.add(seed);
                if (only != null) {
                    throw new AssertionError(violation);
                }
            } else if (instances > FleetLife.MAX_SIZE || seed % 500 == 499) {
                System.out.println("seed " + seed + " (" + fleet + ") has passed after " + fleet.life.now() / SECOND
                        + " s and " + fleet.life.threads.time.eventsRun() + " events");
            }
            nanos += fleet.life.now();
            downNanos = Math.max(downNanos, fleet.life.downtime.longestNanos);
            lateStops += fleet.life.hasLateStop ? 1 : 0;
        }
        System.out.println("fleets: " + failed.size() + " of " + (end - first) + " lives failed, " + lateStops
                + " had a hand-over that timed out, " + nanos / SECOND + " s simulated, longest downtime "
                + downNanos / SECOND + " s");
        assertThat(failed).as("the failing seeds").isEmpty();
    }
}
