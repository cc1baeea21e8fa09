package io.elastickv.embedded.internal.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SerialExecutorTest {
    private static final int TASKS = 10_000;

    private final List<Integer> ran = new ArrayList<>();

    private void submitBurst(SerialExecutor executor) {
        executor.execute(() -> IntStream.range(0, TASKS).forEach(i -> executor.execute(() -> ran.add(i))));
    }

    @Test
    void aCallerHandsABacklogOverAndAnUrgentTaskOvertakesTheBacklog() {
        List<Runnable> handedOver = new ArrayList<>();
        SerialExecutor executor = new SerialExecutor(handedOver::add);
        submitBurst(executor);
        int byCaller = ran.size();
        assertThat(byCaller).isLessThan(1_000);

        executor.executeUrgently(() -> ran.add(-1));
        assertThat(ran).hasSize(byCaller);
        handedOver.forEach(Runnable::run);
        assertThat(ran.remove(byCaller)).isEqualTo(-1);
        assertThat(ran).hasSize(TASKS).isSorted();
    }

    @Test
    void aCallerRunsTheBacklogIfNoOtherThreadIsAvailable() {
        submitBurst(new SerialExecutor(task -> {
            throw new RejectedExecutionException();
        }));
        assertThat(ran).hasSize(TASKS).isSorted();
    }
}
