package io.elastickv.benchmarks.elastic;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import org.junit.jupiter.api.Test;

class MovingHotSpotRunTest {

    @Test
    void windowsAreNotAlignedWithTheInitialShardsAndAvoidThePreviousWindow() {
        for (int i = 0; i < 1_000; i++) {
            SlotRange window = MovingHotSpotRun.window(i);
            assertThat(window.size()).isEqualTo(2_048);
            assertThat(window.first() % 2_048).isBetween(256, 1_792);
            assertThat(Math.abs(MovingHotSpotRun.window(i + 1).first() - window.first()))
                    .isGreaterThanOrEqualTo(2_048);
        }
    }

    @Test
    void aWindowWithoutABaselineIsComparedWithTheMeanOfTheBaseline() {
        assertThat(MovingHotSpotRun.ratios(new double[] {200, 450, 500}, new double[] {100, 300}))
                .isEqualTo("[2.00, 1.50, 2.50]");
    }

    @Test
    void theMedianLongestOperationOmitsTheFirstTwoWindowsWithAutomationOn() {
        double[] off = {10, 20, 90};
        assertThat(MovingHotSpotRun.compareLongest(new double[] {900, 800, 30, 70, 50}, off))
                .isEqualTo("2.50 times that with automation off (50.0 ms and 20.0 ms)");
        assertThat(MovingHotSpotRun.compareLongest(new double[] {900, 800}, off))
                .startsWith("not measured");
    }
}
