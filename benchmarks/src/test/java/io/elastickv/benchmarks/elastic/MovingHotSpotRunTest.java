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
}
