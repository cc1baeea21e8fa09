package io.elastickv.embedded.internal.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** A loop on a clock of the test, which wraps around. */
class StarvationTest {

    private long now = Long.MAX_VALUE - 1_000_000_000L;
    private long processor;
    private long rested;
    private final Starvation starvation = new Starvation(now, () -> processor);

    /** For a second the loop works, waits for a processor and rests for so many percent of the time. */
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
    void aSmallQuotaIsUntilItHasSufficedForTwoSeconds() {
        assertThat(starvedAfter(12, 50, 38)).isTrue();
        assertThat(starvedAfter(5, 0, 95)).isTrue();
        assertThat(starvedAfter(5, 0, 95)).isFalse();
    }

    @Test
    void aJvmThatDoesNotMeasureThreadsIsNot() {
        processor = -1;
        assertThat(starvedAfter(0, 100, 0)).isFalse();
    }
}
