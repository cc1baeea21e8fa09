package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.OperationInfo;
import io.elastickv.embedded.OperationCrashRig;
import io.elastickv.embedded.OperationScenario;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests recovery from a crash during a placement operation, such as a split or a merge. The leader of the catalog (the
 * Raft group that stores the cluster's layout) records each step of an operation. The test crashes that leader, as with
 * SIGKILL, directly before or after a step is recorded.
 *
 * <p>The crashed node is restarted, and the next catalog leader must complete or roll back the operation. No node may
 * keep leftover data, no acknowledged write may be lost, and the clients' history must be linearizable.
 * {@code DriverFailoverTest} covers more such crashes without separate processes.
 */
@Tag("ci")
final class OperationCrashIT {

    private static final int SIZE = 5;
    /**
     * An upper bound for the number of steps in an operation. Only operations whose steps repeat can exceed this bound.
     */
    private static final int MOST_STEPS = 24;

    private static final Duration GRACE = Duration.ofSeconds(20);

    /** The steps at which a crash occurred, as named by {@code CrashingCatalogStore}. */
    private final Set<String> crashes = new TreeSet<>();

    private int cases;

    /** Crashes before and after every step of every kind of operation. */
    @Test
    @Tag("soak")
    void everyStepOfEveryOperationSurvivesItsDriver(@TempDir Path directory) {
        String only = System.getProperty("elastickv.crash.only", ".*");
        long seed = Long.getLong("elastickv.crash.seed", System.nanoTime());
        System.out.println("seed " + seed + ": decides on nodes and shards");
        try (OperationCrashRig rig = new OperationCrashRig(directory, SIZE, seed)) {
            for (OperationScenario scenario : OperationScenario.all()) {
                if (!scenario.name().matches(only)) {
                    continue;
                }
                crashOverEveryStep(rig, scenario);
            }
            rig.stopAndVerify();
        }
        System.out.println(cases + " cases: " + crashes);
        if (only.equals(".*")) {
            assertNothingIsLeftOut();
        }
    }

    private void assertNothingIsLeftOut() {
        Set<String> kinds = new TreeSet<>();
        Set<String> steps = new TreeSet<>();
        for (String crash : crashes) {
            int colon = crash.indexOf(':');
            if (colon < 0) {
                steps.add(crash);
                continue;
            }
            kinds.add(crash.substring(0, colon));
            steps.add(crash.substring(colon + 1));
        }
        assertThat(kinds)
                .as("a new kind of operation needs a scenario")
                .containsAll(Stream.of(Operation.class, Operation.OfShard.class)
                        .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
                        .filter(Class::isRecord)
                        .map(Class::getSimpleName)
                        .toList())
                .contains("node");
        assertThat(steps)
                .contains("REMOVE", "TAKE_BACK", "SPLIT", "HAND_OVER", "GIVE", "ABSORB", "DROP", "DELETE")
                .contains("BEGIN ADD", "BEGIN REMOVE", "BEGIN TRANSFER", "BEGIN SPLIT", "BEGIN MEASURE", "BEGIN RECORD")
                .contains("DONE", "UNDONE", "settings")
                .contains("JOINING", "ACTIVE", "DRAINING", "GONE");
    }

    /**
     * One node is lost for good, and the test crashes a second node while the cluster replaces the lost node. The
     * second node must restart within the grace period, so that the cluster does not declare it lost as well.
     */
    @Test
    @Tag("soak")
    void everyStepOfTheLossOfANodeSurvivesItsDriver(@TempDir Path directory) {
        long seed = Long.getLong("elastickv.crash.seed", System.nanoTime());
        System.out.println("seed " + seed + ": decides on nodes and shards");
        try (OperationCrashRig rig = new OperationCrashRig(directory, SIZE, seed, GRACE)) {
            crashOverEveryStep(rig, OperationScenario.loseForGood());
            rig.stopAndVerify();
        }
        System.out.println(cases + " cases: " + crashes);
        assertThat(crashes).contains("node:GONE", "ReplaceDeadReplica:BEGIN ADD", "ReplaceDeadReplica:DONE");
    }

    /**
     * A merge moves data in chunks. If the shard becomes temporarily unavailable after the first chunk, the merge must
     * wait instead of aborting.
     */
    @Test
    @Tag("soak")
    void aMergeWaitsForAMajority(@TempDir Path directory) {
        long seed = Long.getLong("elastickv.crash.seed", System.nanoTime());
        System.out.println("seed " + seed + ": decides on nodes and shards");
        try (OperationCrashRig rig = new OperationCrashRig(directory, SIZE, seed)) {
            // The merge's steps are: (1) begin the merge, (2) send the first chunk of data, (3) import that chunk, (4)
            // delete that chunk at the source. Step 5 starts the second chunk.
            assertThat(crash(rig, OperationScenario.mergeWhileAMajorityIsAway(), false, 5))
                    .isTrue();
            rig.stopAndVerify();
        }
        assertThat(crashes).containsExactly("MergeShards:MEASURE");
    }

    private void crashOverEveryStep(OperationCrashRig rig, OperationScenario scenario) {
        for (boolean before : new boolean[] {true, false}) {
            int step = 1;
            while (step <= Math.min(MOST_STEPS, scenario.steps()) && crash(rig, scenario, before, step)) {
                step++;
            }
            assertThat(step)
                    .as(scenario.name())
                    .isGreaterThan(scenario.leastSteps())
                    .isLessThanOrEqualTo(MOST_STEPS);
        }
    }

    /** Crashes at one randomly chosen step. */
    @Test
    void someStepOfASplitOrAMergeSurvivesItsDriver(@TempDir Path directory) {
        long seed = Long.getLong("elastickv.crash.seed", System.nanoTime());
        SplittableRandom random = new SplittableRandom(seed);
        OperationScenario scenario = OperationScenario.named(random.nextBoolean() ? "merge" : "split a window");
        boolean before = random.nextBoolean();
        int step = 1 + random.nextInt(scenario.leastSteps());
        System.out.println("seed " + seed);
        try (OperationCrashRig rig = new OperationCrashRig(directory, 3, seed)) {
            assertThat(crash(rig, scenario, before, step)).isTrue();
            rig.stopAndVerify();
        }
    }

    /** Crashes the catalog leader at the given step, and returns whether the operation had that step. */
    private boolean crash(OperationCrashRig rig, OperationScenario scenario, boolean before, int step) {
        String what = scenario.name() + ", " + (before ? "before" : "after") + " step " + step;
        long start = System.nanoTime();
        Set<Long> known = new HashSet<>();
        rig.client().operations().forEach(operation -> known.add(operation.id()));
        String written;
        try {
            scenario.prepare(rig);
            written = rig.crash(
                    before,
                    step,
                    () -> scenario.begin(rig),
                    () -> scenario.restarts(rig),
                    () -> scenario.hasEnded(rig));
            scenario.cleanUp(rig);
            rig.awaitWhole(what);
            rig.checkData(what);
        } catch (RuntimeException | AssertionError e) {
            List<OperationInfo> since = new ArrayList<>(rig.client().operations());
            since.removeIf(operation -> known.contains(operation.id()));
            throw new AssertionError(what + ": " + since + "; " + rig.plan(), e);
        }
        List<OperationInfo> ended = new ArrayList<>(rig.client().operations());
        ended.removeIf(operation -> known.contains(operation.id()));
        System.out.printf(
                "%s%s: %s; %d ms%n",
                what,
                written.isEmpty() ? ": no such step" : " (" + written + ")",
                ended.stream()
                        .map(operation -> operation.kind() + " " + operation.outcome() + " " + operation.note())
                        .toList(),
                (System.nanoTime() - start) / 1_000_000);
        assertThat(ended)
                .as(what)
                .allMatch(operation -> operation.outcome() == OperationInfo.Outcome.DONE
                        || operation.outcome() == OperationInfo.Outcome.UNDONE);
        cases++;
        crashes.addAll(List.of(written.split(",")));
        return !written.isEmpty();
    }
}
