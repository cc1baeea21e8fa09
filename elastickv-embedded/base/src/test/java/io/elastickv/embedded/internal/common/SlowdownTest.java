package io.elastickv.embedded.internal.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SlowdownTest {
    private static final long MILLI = 1_000_000;
    private static final long TICK_MILLIS = 20;

    private final Slowdown slowdown = new Slowdown();
    private final List<Slowdown.Meter> loops =
            Stream.generate(slowdown::newMeter).limit(8).toList();
    private long nowNanos = -5_000 * MILLI;

    private void tick(long delayMillis) {
        nowNanos += (TICK_MILLIS + delayMillis) * MILLI;
        loops.forEach(loop -> loop.record(delayMillis * MILLI, nowNanos));
    }

    private void run(long millis, long delayMillis) {
        for (long endNanos = nowNanos + millis * MILLI; nowNanos < endNanos; ) {
            tick(delayMillis);
        }
    }

    @Test
    void aSinglePauseChangesNoTimeout() {
        run(1_000, 0);
        tick(60_000);

        assertThat(slowdown.factor()).isEqualTo(1);
    }

    @Test
    void aBusyNodeWithOccasionalPausesKeepsItsTimeouts() {
        for (int i = 0; i < 20; i++) {
            run(5_000, 5);
            tick(200);
            assertThat(slowdown.factor()).isEqualTo(1);
        }
    }

    @Test
    void lastingDelaysStretchTheTimeoutsUntilTheyEnd() {
        run(10_000, 300);
        assertThat(slowdown.stretch(1_000)).isBetween(4_500L, 5_000L);

        run(10_000, 0);
        assertThat(slowdown.factor()).isEqualTo(1);
    }

    @Test
    void theSlowestThreadDeterminesTheFactor() {
        Slowdown.Meter slow = slowdown.newMeter();
        for (int i = 0; i < 30; i++) {
            run(320, 0);
            slow.record(300 * MILLI, nowNanos);
        }

        assertThat(slowdown.factor()).isGreaterThan(4);
    }

    @Test
    void theReportOfASlowPeerFades() {
        run(1_000, 0);
        slowdown.recordPeer(8);
        assertThat(slowdown.highestFactor()).isEqualTo(8);
        assertThat(slowdown.factor()).isEqualTo(1);

        run(12_000, 0);
        assertThat(slowdown.highestFactor()).isEqualTo(1);
    }

    @Test
    void theFactorIsLimited() {
        run(600_000, 20_000);

        assertThat(slowdown.factor()).isEqualTo(Slowdown.MAX_FACTOR);
    }
}
