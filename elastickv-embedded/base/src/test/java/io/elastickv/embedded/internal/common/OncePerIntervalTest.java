package io.elastickv.embedded.internal.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class OncePerIntervalTest {

    @Test
    void allowsOneActionPerIntervalWhereverTheClockStarts() {
        for (long start : new long[] {-5, 0, Long.MAX_VALUE - 50}) {
            OncePerInterval limiter = new OncePerInterval(Duration.ofNanos(100));
            assertThat(limiter.tryAcquire(start)).isTrue();
            assertThat(limiter.tryAcquire(start + 99)).isFalse();
            assertThat(limiter.tryAcquire(start + 100)).isTrue();
            assertThat(limiter.tryAcquire(start + 100)).isFalse();
        }
    }

    @Test
    void aDelayedLimiterRefusesDuringTheFirstInterval() {
        OncePerInterval limiter = OncePerInterval.delayed(Duration.ofNanos(100), 7);
        assertThat(limiter.tryAcquire(106)).isFalse();
        assertThat(limiter.tryAcquire(107)).isTrue();
    }
}
