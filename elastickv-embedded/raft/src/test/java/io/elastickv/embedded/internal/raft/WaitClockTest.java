package io.elastickv.embedded.internal.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WaitClockTest {

    private long now = -1_000;
    private final WaitClock waits = new WaitClock(() -> now, now);

    @Test
    void aWaitCountsBeforeItHasEnded() {
        waits.begin(now);
        now += 30;
        assertThat(waits.totalNanos()).isEqualTo(30);
        waits.end();
        now += 500;
        assertThat(waits.totalNanos()).isEqualTo(30);
        waits.begin(now);
        now += 7;
        assertThat(waits.totalNanos()).isEqualTo(37);
    }
}
