package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SteadyClockTest {

    private final AtomicLong wallMillis = new AtomicLong(1_800_000_000_000L);
    private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 500_000_000);
    private final SteadyClock clock = new SteadyClock(wallMillis::get, nanos::get);

    @Test
    void settingTheWallClockDoesNotAffectTheTime() {
        assertThat(clock.getAsLong()).isEqualTo(1_800_000_000_000L);
        wallMillis.addAndGet(-3_600_000);
        nanos.addAndGet(2_000_000_000L); // overflows long
        assertThat(clock.getAsLong()).isEqualTo(1_800_000_002_000L);
        wallMillis.addAndGet(7_200_000);
        assertThat(clock.getAsLong()).isEqualTo(1_800_000_002_000L);
    }
}
