package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.Environment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class TrackedExecutorTest {

    private final AtomicInteger runs = new AtomicInteger();

    @Test
    void closingRunsEachTaskThatTheTargetHasNotStartedExactlyOnce() {
        List<Runnable> queue = new ArrayList<>();
        TrackedExecutor executor = new TrackedExecutor(Environment.SYSTEM, queue::add);
        executor.execute(runs::incrementAndGet);
        executor.execute(runs::incrementAndGet);
        queue.get(0).run();

        assertThat(executor.close(0)).isTrue();
        assertThat(runs).hasValue(2);
        queue.get(1).run();
        assertThat(runs).hasValue(2);
    }

    @Test
    void closingDoesNotRunARejectedTask() {
        TrackedExecutor executor = new TrackedExecutor(Environment.SYSTEM, task -> {
            throw new RejectedExecutionException();
        });
        assertThatThrownBy(() -> executor.execute(runs::incrementAndGet))
                .isInstanceOf(RejectedExecutionException.class);

        assertThat(executor.close(0)).isTrue();
        assertThat(runs).hasValue(0);
    }
}
