package io.elastickv.embedded.internal.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class GroupClockTest {

    private final AtomicLong wall = new AtomicLong(1_000);
    private final GroupClock clock = new GroupClock();

    @Test
    void isTheWallClockWhereTheLogIsNotAhead() {
        clock.observe(900, wall.get(), 0);
        assertThat(clock.millis(wall.get(), 0)).isEqualTo(1_000);
        assertThat(clock.aheadMillis()).isZero();
    }

    @Test
    void continuesFromTheLogTimeWhenTheWallClockIsBehind() {
        clock.observe(5_000, wall.get(), 0);
        assertThat(clock.millis(wall.get(), 0)).isEqualTo(5_000);
        assertThat(clock.millis(wall.get(), 160_000_000)).isEqualTo(5_150);
        assertThat(clock.aheadMillis()).isEqualTo(4_150);
    }

    /**
     * An earlier leader's clock was an hour ahead, so the timestamps in the log are an hour ahead of the wall clock.
     * The Raft group's clock must continue from those timestamps, and cannot jump back. Instead, the group's clock must
     * run slowly until the wall clock has caught up.
     */
    @Test
    void slowsDownUntilTheWallClockCatchesUp() {
        long hour = 3_600_000;
        clock.observe(wall.get() + hour, wall.get(), 0);
        long before = clock.millis(wall.get(), 0);
        long seconds = 0;
        while (clock.aheadMillis() > 0) {
            seconds++;
            wall.addAndGet(1_000);
            long millis = clock.millis(wall.get(), seconds * 1_000_000_000);
            assertThat(millis).isGreaterThan(before);
            clock.observe(millis, wall.get(), seconds * 1_000_000_000);
            before = millis;
        }
        assertThat(Duration.ofSeconds(seconds)).isBetween(Duration.ofHours(16), Duration.ofMinutes(16 * 60 + 5));
    }

    @Test
    void followsTheWallClockAfterItJumpsAhead() {
        clock.observe(5_000, wall.get(), 0);
        wall.set(6_000);
        assertThat(clock.millis(wall.get(), 500_000_000)).isEqualTo(6_000);
        assertThat(clock.aheadMillis()).isZero();
    }
}
