package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.Nemesis;
import io.elastickv.embedded.RegisterLoad;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.history.EdnWriter;
import io.elastickv.embedded.history.LinearizabilityChecker;
import io.elastickv.embedded.history.Operation;
import io.elastickv.embedded.history.Verdict;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that random operations through random nodes, including follower reads, are linearizable while faults are
 * injected.
 */
@Tag("ci")
final class LinearizabilityIT {

    private static final int SHARDS = 3;

    @Test
    void operationsThroughAnyNodeAreLinearizableUnderFaults() {
        check(System.nanoTime(), LocalCluster.builder());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    @Tag("once")
    void operationsAreLinearizableWithFixedSeeds(long seed) {
        check(seed, LocalCluster.builder());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 0})
    @BuiltInEngineOnly("needs leader leases")
    void soTheyAreWithReadsUnderLeases(long given) {
        check(
                given == 0 ? System.nanoTime() : given,
                LocalCluster.builder().customize((node, builder) -> builder.leaseReads()));
    }

    private static void check(long seed, LocalCluster.Builder settings) {
        StorageEngine engine = (seed & 1) == 0 ? StorageEngine.OFF_HEAP : StorageEngine.HEAP;
        try (LocalCluster cluster = settings.shards(SHARDS).storage(engine).startAndAwaitReady()) {
            Nemesis nemesis = new Nemesis(cluster, seed, cluster.isElastic() ? SHARDS : 1);
            RegisterLoad load = new RegisterLoad(cluster::running, seed, 8, 12, Duration.ofMillis(1_500));
            List<Operation> history;
            try (load) {
                nemesis.run(Duration.ofSeconds(6), LinearizabilityIT::hold);
                // Check that requests succeeded, because a cluster that answers no request would also be linearizable.
                load.awaitProgress(500);
                history = load.stop();
            }
            long start = System.nanoTime();
            Verdict verdict = new LinearizabilityChecker().check(history);
            System.out.printf(
                    "seed %d: %d operations (%d ok, %d not applied, %d unknown), checked in %d ms: %s%n    %s%n",
                    seed,
                    history.size(),
                    count(history, Operation.Outcome.OK),
                    count(history, Operation.Outcome.NOT_APPLIED),
                    count(history, Operation.Outcome.UNKNOWN),
                    (System.nanoTime() - start) / 1_000_000,
                    verdict.answer(),
                    nemesis.log());
            if (!verdict.isLinearizable() || Boolean.getBoolean("elastickv.histories")) {
                save(history, seed);
            }
            assertThat(verdict.answer())
                    .as("seed %d, %s\n%s", seed, nemesis.log(), verdict)
                    .isEqualTo(Verdict.Answer.LINEARIZABLE);
        }
    }

    /**
     * Waits so that the load runs into the injected fault. The test does not assume that anything specific happens
     * during this wait.
     */
    private static void hold(long millis) {
        LockSupport.parkNanos(millis * 1_000_000);
    }

    private static long count(List<Operation> history, Operation.Outcome outcome) {
        return history.stream()
                .filter(operation -> operation.outcome() == outcome)
                .count();
    }

    private static void save(List<Operation> history, long seed) {
        Path file = Path.of("target", "history-" + seed + ".edn");
        try (Writer out = Files.newBufferedWriter(file)) {
            EdnWriter.write(history, out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
