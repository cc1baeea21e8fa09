package io.elastickv.embedded.internal.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SyncPaceTest {

    private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);

    private final SyncPace pace = new SyncPace();

    /** Starts near overflow, because {@link System#nanoTime()} can return any value. */
    private long now = Long.MAX_VALUE - 50 * MILLI;

    private void frames(int count, long nanos) {
        for (int i = 0; i < count; i++) {
            now += nanos;
            pace.took(nanos, now);
        }
    }

    @Test
    void aDiskIsAsQuickAsItsLastFramesOnAverage() {
        frames(1, MILLI / 5);
        assertThat(pace.isQuick(now)).isTrue();
        frames(40, MILLI * 3 / 2);
        assertThat(pace.isQuick(now)).isFalse();
        frames(2, MILLI / 5);
        assertThat(pace.isQuick(now))
                .as("the disk counts as fast after only two fast frames")
                .isFalse();
        frames(8, MILLI / 5);
        assertThat(pace.isQuick(now)).isTrue();
        assertThat(pace.lastNanos()).isEqualTo(MILLI / 5);
    }

    @Test
    void aSlowFrameNowAndThenChangesNothing() {
        for (int i = 0; i < 100; i++) {
            frames(1, 6 * MILLI);
            frames(1000, MILLI / 5);
            assertThat(pace.isQuick(now)).isTrue();
        }
    }

    @Test
    void slowFramesTakeATenthOfTheTimeAtMost() {
        frames(20, MILLI / 5);
        frames(1, 100 * MILLI);
        long stalled = now;
        frames(10, MILLI / 5);
        assertThat(pace.isQuick(stalled + 499 * MILLI)).isFalse();
        assertThat(pace.isQuick(stalled + 501 * MILLI)).isTrue();
        frames(1, 5 * MILLI);
        frames(10, MILLI / 5);
        assertThat(pace.isQuick(stalled + 549 * MILLI)).isFalse();
        assertThat(pace.isQuick(stalled + 551 * MILLI)).isTrue();
    }
}
