package io.elastickv.embedded.internal.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the growth and the jitter of retry delays. */
final class BackoffTest {

    @Test
    void theDelayDoublesUpToTheLongestDelay() {
        assertThat(IntStream.range(0, 7).mapToLong(retries -> Backoff.MOVED.nanos(retries) / 1_000_000))
                .containsExactly(1L, 2L, 4L, 8L, 16L, 20L, 20L);
    }

    @Test
    void manyRetriesDoNotOverflow() {
        for (Backoff policy : Backoff.values()) {
            assertThat(IntStream.range(0, 200).mapToLong(policy::nanos)).isSorted();
        }
    }

    @Test
    void jitterShortensTheDelayByAtMostHalf() {
        assertThat(Backoff.BUSY.jitteredNanos(1, bound -> 0)).isEqualTo(5_000_000);
        assertThat(Backoff.BUSY.jitteredNanos(1, bound -> bound - 1)).isEqualTo(10_000_000);
    }
}
