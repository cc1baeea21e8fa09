package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class JumpFilteringClockTest {

    private static final long HOUR = 3_600_000;
    private static final long BEGIN = 500 * HOUR;

    private final AtomicLong steady = new AtomicLong(7);
    private final AtomicLong error = new AtomicLong();
    private final JumpFilteringClock clock = new JumpFilteringClock(() -> now() + error.get(), steady::get);

    /** Returns the true time. */
    private long now() {
        return BEGIN + steady.get();
    }

    private void pass(long millis) {
        steady.addAndGet(millis);
    }

    @Test
    void aBriefForwardJumpIsIgnored() {
        error.set(HOUR);
        assertThat(clock.getAsLong()).isEqualTo(now());
        pass(3_000);
        assertThat(clock.getAsLong()).isEqualTo(now());
        error.set(0);
        assertThat(clock.getAsLong()).isEqualTo(now());
        pass(9_000);
        error.set(HOUR);
        assertThat(clock.getAsLong())
                .as("a second jump starts a new waiting period")
                .isEqualTo(now());
    }

    @Test
    void aLastingForwardJumpIsAccepted() {
        error.set(HOUR);
        assertThat(clock.getAsLong()).isEqualTo(now());
        pass(9_999);
        assertThat(clock.getAsLong()).isEqualTo(now());
        pass(1);
        assertThat(clock.getAsLong()).isEqualTo(now() + HOUR);
        pass(1);
        assertThat(clock.getAsLong()).isEqualTo(now() + HOUR);
    }

    @Test
    void aBackwardOrSmallJumpIsAcceptedImmediately() {
        error.set(-HOUR);
        assertThat(clock.getAsLong()).isEqualTo(now() - HOUR);
        error.addAndGet(59_000);
        assertThat(clock.getAsLong()).isEqualTo(now() - HOUR + 59_000);
    }

    /**
     * The clock filter must always accept slow drift, even if the drift adds up to a large difference. An ordinary
     * clock can gain an hour in a year.
     */
    @Test
    void aClockMayDrift() {
        for (int i = 0; i < 10_000; i++) {
            pass(60_000);
            error.addAndGet(500);
            assertThat(clock.getAsLong()).isEqualTo(now() + error.get());
        }
    }
}
