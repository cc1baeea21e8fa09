package io.elastickv.embedded.internal.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the detection of CPU starvation, on a simulated clock that overflows during the test. */
class StarvationTest {

    private long now = Long.MAX_VALUE - 1_000_000_000L;
    private long processor;
    private long rested;
    private final Starvation starvation = new Starvation(now, () -> processor);

    /**
     * Simulates one second of an event loop, and returns whether the loop then counts as starved. The arguments are the
     * percentages of time spent working, waiting for a processor, and idle.
     */
    private boolean starvedAfter(long works, long keptWaiting, long rests) {
        boolean starved = false;
        for (int i = 0; i < 1_000; i++) {
            processor += works * 10_000;
            rested += rests * 10_000;
            now += (works + keptWaiting + rests) * 10_000;
            starved = starvation.isStarved(now, rested);
        }
        return starved;
    }

    @Test
    void neitherWorkNorABusyMachineIsStarvation() {
        assertThat(starvedAfter(100, 0, 0)).isFalse();
        assertThat(starvedAfter(10, 2, 88)).isFalse();
        assertThat(starvedAfter(40, 60, 0)).isFalse();
    }

    @Test
    void aSmallQuotaIsStarvationUntilItHasSufficedForTwoSeconds() {
        assertThat(starvedAfter(12, 50, 38)).isTrue();
        assertThat(starvedAfter(5, 0, 95)).isTrue();
        assertThat(starvedAfter(5, 0, 95)).isFalse();
    }

    @Test
    void aJvmWithoutThreadCpuTimesNeverReportsStarvation() {
        processor = -1;
        assertThat(starvedAfter(0, 100, 0)).isFalse();
    }
}
