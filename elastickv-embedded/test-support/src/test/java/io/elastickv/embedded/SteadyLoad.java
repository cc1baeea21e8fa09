package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.history.HistoryRecorder;
import io.elastickv.embedded.history.LinearizabilityChecker;
import io.elastickv.embedded.history.Operation;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Reads and writes registers through one node while a test disrupts the other nodes. No disruption may be visible to
 * the callers.
 */
public final class SteadyLoad implements AutoCloseable {
    private final RegisterLoad load;

    public SteadyLoad(ElastickvNode node) {
        this(node, "r");
    }

    /** Starts a load on keys with the given prefix. The check assumes that these keys do not exist yet. */
    public SteadyLoad(ElastickvNode node, String keyPrefix) {
        this(() -> List.of(node), keyPrefix);
    }

    private SteadyLoad(Supplier<List<ElastickvNode>> nodes, String keyPrefix) {
        this.load = new RegisterLoad(nodes, 1, 3, 16, Duration.ofSeconds(10), "", keyPrefix, new HistoryRecorder());
    }

    /**
     * Starts a load that pauses before each call, and so leaves processor time for the processes that a test starts.
     */
    public static SteadyLoad paced(ElastickvNode node) {
        return new SteadyLoad(
                () -> {
                    DisposableProcess.pace();
                    return List.of(node);
                },
                "r");
    }

    public void awaitProgress() {
        load.awaitProgress(100);
    }

    /** Stops the load, and checks that no operation failed and that the history is linearizable. */
    public void stopAndCheck(String during) {
        awaitProgress();
        List<Operation> history = load.stop();
        assertThat(history)
                .filteredOn(operation -> operation.outcome() != Operation.Outcome.OK)
                .isEmpty();
        assertThat(new LinearizabilityChecker().check(history).isLinearizable()).isTrue();
        System.out.println(during + ": " + history.size() + " calls, none failed, linearizable; the longest took "
                + load.longestCall().toMillis() + " ms");
    }

    @Override
    public void close() {
        load.close();
    }
}
