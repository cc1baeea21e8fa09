package io.elastickv.embedded.internal.lifecycle.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.node.base.Pace;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SlownessTest {
    private static final int NEVER = 2_000;
    private static final Pace FAST = pace(1, 30, 100);
    private static final Pace LATE = pace(50, 30, 100);

    private final Slowness slowness = new Slowness();

    private static Pace pace(long roundTripMillis, int usePercent, long load) {
        return new Pace(0, roundTripMillis * 1_000_000, Pace.UNKNOWN, usePercent, load, false);
    }

    private int secondsUntil(boolean slow, Pace own, Pace... others) {
        int seconds = 1;
        while (seconds < NEVER && slowness.next(own, List.of(others)).slow() != slow) {
            seconds++;
        }
        return seconds;
    }

    @Test
    void aMajorityMustBeMuchFaster() {
        assertThat(secondsUntil(true, LATE)).isEqualTo(NEVER);
        assertThat(secondsUntil(true, LATE, FAST)).isEqualTo(NEVER);
        assertThat(secondsUntil(true, LATE, FAST, FAST, LATE)).isEqualTo(NEVER);
        assertThat(secondsUntil(true, pace(9, 30, 100), FAST, FAST)).isEqualTo(NEVER);
        assertThat(secondsUntil(true, LATE, FAST, FAST)).isEqualTo(7);
    }

    @Test
    void anIdleNodeIsNotSlowBecauseThrottledNodesAnswerLate() {
        Pace throttled = new Pace(15_000_000, 3_000_000, Pace.UNKNOWN, 100, 100, false);
        assertThat(secondsUntil(true, pace(39, 20, 0), throttled, throttled, throttled, FAST))
                .isEqualTo(NEVER);
        assertThat(secondsUntil(true, pace(100, 20, 0), throttled, throttled, throttled, FAST))
                .isEqualTo(7);
    }

    @Test
    void shortDelaysDoNotCount() {
        for (int second = 0; second < 100; second++) {
            assertThat(slowness.next(second % 10 < 6 ? FAST : LATE, List.of(FAST, FAST))
                            .slow())
                    .isFalse();
        }
    }

    @Test
    void aSaturatedNodeIsSlowOnlyIfOthersBearASimilarLoadEasily() {
        Pace busy = pace(1, 75, 100);
        assertThat(secondsUntil(true, pace(50, 100, 200), FAST, FAST)).isEqualTo(NEVER);
        assertThat(secondsUntil(true, pace(50, 100, 100), busy, busy)).isEqualTo(NEVER);
        assertThat(secondsUntil(true, pace(50, 100, 100), FAST, FAST)).isEqualTo(5);
    }

    @Test
    void aNodeMayBeSaturatedByItsStart() {
        assertThat(secondsUntil(true, pace(50, 100, 0), FAST, FAST)).isBetween(60, 70);
    }

    @Test
    void aRecoveryMustBeClearAndTakesLongerAfterEachRelapse() {
        for (int probation : List.of(30, 60, 120, 240, 480, 960, 960)) {
            secondsUntil(true, LATE, FAST, FAST);
            assertThat(secondsUntil(false, pace(9, 30, 100), FAST, FAST)).isEqualTo(NEVER);
            assertThat(secondsUntil(false, FAST, FAST, FAST)).isEqualTo(probation + 2);
        }
    }
}
