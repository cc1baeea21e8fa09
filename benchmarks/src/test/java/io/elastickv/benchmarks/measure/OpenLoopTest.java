package io.elastickv.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class OpenLoopTest {

    @Test
    void operationsStartAlthoughEarlierOperationsHaveNotEnded() throws InterruptedException {
        CompletableFuture<Boolean> stalled = new CompletableFuture<>();
        CountDownLatch started = new CountDownLatch(100);
        OpenLoop loop = new OpenLoop(
                index -> {
                    started.countDown();
                    return index == 7 ? CompletableFuture.failedFuture(new IllegalStateException()) : stalled;
                },
                1_000);

        started.await();
        stalled.complete(true);

        assertThat(loop.stopAndCountFailed()).isOne();
        // The hundredth operation is planned 99 ms after the first one, which has waited at least until then.
        assertThat(loop.takeLatencyMicros().getMaxValue()).isGreaterThanOrEqualTo(99_000);
    }
}
