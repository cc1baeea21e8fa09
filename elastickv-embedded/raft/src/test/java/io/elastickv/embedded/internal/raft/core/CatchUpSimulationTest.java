package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs {@link SimCluster} on slow links with continuous reads, followed by {@link SimCatchUp}. {@code -Dsim.seed=N}
 * replays one seed, {@code -Dsim.slow.seeds=N} runs more seeds, and {@code -Dsim.first=N} selects other seeds.
 */
@Tag("simulation")
@Tag("slow")
@Tag("ci")
class CatchUpSimulationTest {

    private static final long FIRST = Long.getLong("sim.seed", Long.getLong("sim.first", 1));
    private static final long SEEDS = Long.getLong("sim.seed") != null ? 1 : SeedCount.of("sim.slow.seeds", 1_000);

    @Test
    @Tag(SeedCount.TAG)
    void everyReplicaCatchesUpOnSlowLinksWhileTheLoadContinues() {
        int restarts = 0;
        int refusals = 0;
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            SimCluster cluster = new SimCluster(seed, new SimMutation.SlowLinks(SafetyRules.RAFT));
            try {
                cluster.run();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("replay with -Dsim.seed=" + seed + ": " + e.getMessage(), e);
            }
            restarts += cluster.catchUp.followerRestarted ? 1 : 0;
            refusals += cluster.bulkRefusals;
        }
        if (SEEDS > 1) {
            assertThat(restarts).as("followers that had to catch up").isGreaterThan((int) SEEDS / 4);
            assertThat(refusals).as("messages that a full bulk queue refused").isPositive();
        }
    }

    @Test
    void aSnapshotNoticeThatDependsOnTheHeartbeatTimerIsFound() {
        SafetyRules broken = new SafetyRules() {
            @Override
            boolean repeatsSnapshotNoticeUnderLoad() {
                return false;
            }
        };
        assertThat(firstViolation(new SimMutation.SlowLinks(broken), "liveness"))
                .isNotNull();
    }

    @Test
    void appendsThatOvertakeEachOtherAreFound() {
        SimMutation unawareOfConnections = new SimMutation.SlowLinks(SafetyRules.RAFT) {
            @Override
            int maxSmallAppendBytes() {
                return Integer.MAX_VALUE;
            }
        };
        assertThat(firstViolation(unawareOfConnections, "traffic")).isNotNull();
    }

    private static @Nullable String firstViolation(SimMutation bug, String kind) {
        for (long seed = 1; seed <= 500; seed++) {
            try {
                new SimCluster(seed, bug).run();
            } catch (SimOracle.Violation e) {
                String message = String.valueOf(e.getMessage());
                if (message.startsWith(kind)) {
                    System.out.println("found by seed " + seed + ": " + message);
                    return message;
                }
            }
        }
        return null;
    }
}
