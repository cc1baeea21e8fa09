package io.elastickv.embedded.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class LimitedExecutorTest {

    @Test
    void aRepeatedRunGoesBeforeWaitingFirstRuns() {
        Queue<Runnable> tasks = new ArrayDeque<>();
        LimitedExecutor executor = new LimitedExecutor(tasks::add, 1, () -> 0);
        List<String> runs = new ArrayList<>();
        Executor repeating = executor.newClient(100);
        repeating.execute(() -> runs.add("first"));
        executor.newClient(100).execute(() -> runs.add("other"));
        repeating.execute(() -> runs.add("repeated"));

        while (!tasks.isEmpty()) {
            assertThat(tasks).hasSize(1);
            tasks.remove().run();
        }

        assertThat(runs).containsExactly("first", "repeated", "other");
    }

    @Test
    void aFirstRunThatHasUsedHalfOfItsTimeGoesLast() {
        Queue<Runnable> tasks = new ArrayDeque<>();
        AtomicLong nanos = new AtomicLong();
        LimitedExecutor executor = new LimitedExecutor(tasks::add, 1, nanos::get);
        List<String> runs = new ArrayList<>();
        executor.newClient(100).execute(() -> runs.add("running"));
        executor.newClient(100).execute(() -> runs.add("late"));
        nanos.set(60);
        executor.newClient(160).execute(() -> runs.add("new"));

        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }

        assertThat(runs).containsExactly("running", "new", "late");
    }
}
