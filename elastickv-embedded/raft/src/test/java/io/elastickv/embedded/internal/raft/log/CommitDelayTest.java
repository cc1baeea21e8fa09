package io.elastickv.embedded.internal.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CommitDelayTest {

    private static final long SYNC_NANOS = 200_000;

    private final CommitDelay delay = new CommitDelay();

    @Test
    void theDelayAppliesOnlyUnderLoadAndLastsAtMostOneSync() {
        assertThat(delay.nanos(7, SYNC_NANOS)).isZero();
        assertThat(delay.nanos(8, SYNC_NANOS)).isEqualTo(SYNC_NANOS);
        assertThat(delay.nanos(8, 10_000_000)).isEqualTo(600_000);
        assertThat(delay.nanos(8, 20_000))
                .as("a delay that is too short for a timer")
                .isZero();
    }

    @Test
    void aDelayThatCollectsNothingIsRarelyRetried() {
        int delayed = 0;
        for (int frame = 0; frame < 1000; frame++) {
            if (delay.nanos(100, SYNC_NANOS) > 0) {
                delayed++;
                delay.ended(false);
            }
        }
        assertThat(delayed).isBetween(15, 25);
    }

    @Test
    void aDelayThatCollectsBatchesAppliesToEveryFrame() {
        for (int frame = 0; frame < 500; frame++) {
            if (delay.nanos(100, SYNC_NANOS) > 0) {
                delay.ended(false);
            }
        }
        int skipped = 0;
        while (delay.nanos(100, SYNC_NANOS) == 0) {
            skipped++;
            assertThat(skipped).isLessThanOrEqualTo(64);
        }
        for (int frame = 0; frame < 100; frame++) {
            delay.ended(true);
            assertThat(delay.nanos(100, SYNC_NANOS)).isEqualTo(SYNC_NANOS);
        }
    }
}
