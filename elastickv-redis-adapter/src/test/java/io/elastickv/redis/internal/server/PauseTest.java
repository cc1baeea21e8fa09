package io.elastickv.redis.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.DefaultEventExecutorGroup;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class PauseTest {

    /**
     * Tests that the timer of an old pause does not end a new pause. This race occurs if a client renews a pause just
     * as the pause runs out.
     */
    @Test
    void aPauseThatBeginsAsAnotherOneEndsGoesOn() throws Exception {
        AtomicReference<Thread> timer = new AtomicReference<>();
        DefaultEventExecutorGroup timers = new DefaultEventExecutorGroup(1, task -> {
            timer.set(new Thread(task, "timer"));
            return timer.get();
        });
        try {
            Pause pause = new Pause(timers);
            synchronized (pause) {
                pause.begin(1, true);
                // The timer is about to end the pause.
                Awaitility.await().until(() -> timer.get().getState() == Thread.State.BLOCKED);
                pause.begin(60_000, true);
            }
            timers.submit(() -> {}).get();
            assertThat(pause.active()).isTrue();
            pause.end();
            assertThat(pause.active()).isFalse();
        } finally {
            timers.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }
}
