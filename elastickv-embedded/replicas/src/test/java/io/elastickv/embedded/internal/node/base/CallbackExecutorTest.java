package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class CallbackExecutorTest {

    private final Queue<Runnable> own = new ArrayDeque<>();
    private final List<String> run = new ArrayList<>();

    private void execute(Executor chosen) {
        new CallbackExecutor("n", chosen, own::add).execute(() -> run.add("callback"));
    }

    /**
     * The executor resembles the event thread of a user interface. That single thread issues the requests, and the
     * callbacks must run on the same thread.
     */
    @Test
    void anAcceptedTaskRunsOnlyOnTheApplicationsExecutor() {
        Queue<Runnable> events = new ArrayDeque<>();
        execute(events::add);
        own.remove().run();
        assertThat(run).isEmpty();
        events.remove().run();
        assertThat(run).containsExactly("callback");
        assertThat(own).isEmpty();
    }

    @Test
    void theCallingThreadNeverRunsTheExecutorsCode() {
        execute(task -> {
            run.add("asked");
            task.run();
        });
        assertThat(run).isEmpty();
        own.remove().run();
        assertThat(run).containsExactly("asked", "callback");
    }

    @Test
    void aRejectedTaskRunsOnAThreadOfTheNode() {
        execute(task -> {
            throw new RejectedExecutionException("full");
        });
        own.remove().run();
        assertThat(run).containsExactly("callback");
    }
}
