package io.elastickv.embedded.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

final class LimitedExecutorTest {

    @Test
    void aRepeatedRunGoesBeforeWaitingFirstRuns() {
        Queue<Runnable> tasks = new ArrayDeque<>();
        LimitedExecutor executor = new LimitedExecutor(tasks::add, 1);
        List<String> runs = new ArrayList<>();
        Executor repeating = executor.newClient();
        repeating.execute(() -> runs.add("first"));
        executor.newClient().execute(() -> runs.add("other"));
        repeating.execute(() -> runs.add("repeated"));

        while (!tasks.isEmpty()) {
            assertThat(tasks).hasSize(1);
            tasks.remove().run();
        }

        assertThat(runs).containsExactly("first", "repeated", "other");
    }
}
