package io.elastickv.embedded.internal.heap;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AllocationsTest {
    private final Allocations allocations = new Allocations();
    private long nowNanos;
    private long sum;

    private void pass(int samples, long bytesPerSample) {
        for (int i = 0; i < samples; i++) {
            nowNanos += 100;
            sum += bytesPerSample;
            allocations.sample(nowNanos, sum);
        }
    }

    @Test
    void aQuietTimeBeforeThePeriodDoesNotHideItsAllocations() {
        pass(5_000, 0);
        pass(10, 1_000);

        assertThat(allocations.during(300)).isEqualTo(3_000);
        assertThat(allocations.during(1_000_000)).isEqualTo(9_500);
    }

    @Test
    void theEndOfAThreadLosesOnlyOneSample() {
        pass(10, 1_000);
        pass(1, -8_000);
        pass(2, 1_000);

        assertThat(allocations.during(500)).isEqualTo(4_000);
    }
}
