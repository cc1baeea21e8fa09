package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

/** Tests the utilization of a node with a simulated clock, and the processor usage that the JVM reports. */
final class UtilizationTest {

    private static final long SECOND = 1_000_000_000;

    private final long[] waited = {5 * SECOND, 0};
    private double all;
    private long now = 7;
    private final Utilization use = new Utilization(waited::clone, () -> all, () -> now);

    private double after(int seconds, double first, double second) {
        double answer = Double.NaN;
        for (int i = 0; i < seconds; i++) {
            now += SECOND;
            waited[0] += (long) ((1 - first) * SECOND);
            waited[1] += (long) ((1 - second) * SECOND);
            answer = use.getAsDouble();
        }
        return answer;
    }

    @Test
    void theBusiestLoopCountsAsLongAsTheProcessorsHaveRoom() {
        all = 0.3;
        assertThat(after(30, 0.9, 0.1)).isCloseTo(0.9, within(0.001));
        assertThat(after(30, 0.1, 0.5)).isCloseTo(0.5, within(0.001));
        assertThat(after(30, 0.1, 0.2)).isCloseTo(0.3, within(0.001));
    }

    @Test
    void processorUseByOtherProcessesCounts() {
        all = 0.95;
        assertThat(after(30, 0.1, 0.1)).isCloseTo(0.95, within(0.001));
    }

    @Test
    void aSpikeIsAveragedOverSeconds() {
        all = 0.2;
        after(30, 0, 0);
        all = 1;
        assertThat(after(1, 0, 0)).isBetween(0.3, 0.5);
        assertThat(after(4, 0, 0)).isGreaterThan(0.8);
    }

    @Test
    void onlyTheLoopsCountIfProcessorUsageIsUnknown() {
        all = -1;
        assertThat(use.getAsDouble()).isNaN();
        assertThat(after(30, 0.4, 0)).isCloseTo(0.4, within(0.001));
    }

    @Test
    void theJvmSaysHowMuchOfTheProcessorsIsInUse() {
        assertThat(Processors.inUse()).isBetween(0.0, 1.0);
    }
}
