package io.elastickv.embedded.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

final class BlockingCallbacksTest {

    @Test
    void anotherTaskRunsTheCallbacksBehindACallbackThatBlocks() {
        Queue<Runnable> tasks = new ArrayDeque<>();
        CallbackBatcher batcher = CallbackBatcher.forBlockingCallbacks(tasks::add);
        List<String> ended = new ArrayList<>();
        batcher.add(() -> {
            CallbackBatcher.beforeBlocking();
            tasks.remove().run();
            ended.add("blocked");
        });
        batcher.add(() -> ended.add("behind"));

        tasks.remove().run();

        assertThat(ended).containsExactly("behind", "blocked");
        assertThat(tasks).isEmpty();
    }
}
