package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FenceTest {

    /** The clock overflows during each test. */
    private long nanos = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(2);

    private long wallMillis;
    private final Fence fence = new Fence(() -> nanos, () -> wallMillis);

    @Test
    void staysClosedBeforeTheFirstPoll() {
        assertThat(fence.isOpen()).isFalse();
        run(20_000, true);
        assertThat(fence.isOpen()).isFalse();
    }

    @Test
    void aPollIsValidForTenSecondsFromItsBeginning() {
        Fence.Moment began = fence.polling();
        run(1_000, true);
        fence.polled(began);

        run(8_750, true);
        assertThat(fence.isOpen()).isTrue();
        run(250, true);
        assertThat(fence.isOpen()).isFalse();
    }

    @Test
    void staysOpenWithoutAGapWhilePollsFail() {
        fence.polled(fence.polling());
        run(2_000, true);

        for (int i = 0; i < 240; i++) {
            fence.polling();
            run(250, true);
            assertThat(fence.isOpen()).isTrue();
        }
    }

    @Test
    void staysOpenWhileLooksSucceedTooLate() {
        for (int i = 0; i < 3; i++) {
            Fence.Moment began = fence.polling();
            run(12_000, true);
            fence.polled(began);
            run(250, true);
            assertThat(fence.isOpen()).isTrue();
        }
    }

    @Test
    void closesThreeSecondsAfterTheNodeMayNoLongerServeBlind() {
        fence.polling();
        run(20_000, true);

        run(2_750, false);
        assertThat(fence.isOpen()).isTrue();
        run(250, false);
        assertThat(fence.isOpen()).isFalse();
    }

    @Test
    void aPauseDuringALookCountsNeitherAsALookNorAsAFailure() {
        Fence.Moment began = fence.polling();
        nanos += TimeUnit.SECONDS.toNanos(30);
        fence.polled(began);
        assertThat(fence.isOpen()).isFalse();

        run(3_000, true);
        assertThat(fence.isOpen()).isFalse();
        run(250, true);
        assertThat(fence.isOpen()).isTrue();
    }

    @Test
    void closesAfterASuspensionThatHasStoppedTheMonotonicClock() {
        fence.polled(fence.polling());
        wallMillis += 4_999;
        assertThat(fence.isStrictlyOpen()).isTrue();
        wallMillis++;
        assertThat(fence.isStrictlyOpen()).isFalse();
        fence.polling();
        run(4_000, true);
        wallMillis += 10_000;
        run(250, true);
        assertThat(fence.isOpen()).isFalse();
    }

    private void run(long millis, boolean mayServeWithoutRecord) {
        for (long passed = 0; passed < millis; passed += 250) {
            nanos += TimeUnit.MILLISECONDS.toNanos(250);
            fence.tick(() -> mayServeWithoutRecord);
        }
    }
}
