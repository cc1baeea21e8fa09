package io.elastickv.embedded.internal.lifecycle.shipping;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RetentionClockTest {
    private static final long DAY = 86_400_000;

    private long elapsed;
    private long error;
    private final RetentionClock clock = new RetentionClock(() -> elapsed + error, () -> elapsed * 1_000_000);

    @Test
    void aBriefJumpForwardIsIgnored() {
        error = DAY;
        elapsed += 2_000;
        assertThat(clock.millis()).isEqualTo(elapsed);
        error = 0;
        assertThat(clock.millis()).isEqualTo(elapsed);
    }

    @Test
    void aLastingJumpForwardAndAnyJumpBackAreFollowed() {
        error = DAY;
        elapsed += 600_000;
        assertThat(clock.millis()).isEqualTo(elapsed + DAY);
        error = 0;
        assertThat(clock.millis()).isEqualTo(elapsed);
    }
}
