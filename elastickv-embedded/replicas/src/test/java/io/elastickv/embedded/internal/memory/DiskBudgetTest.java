package io.elastickv.embedded.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import org.junit.jupiter.api.Test;

final class DiskBudgetTest {
    private static final long MIB = 1 << 20;

    /** Returns the budget of a node with four shards of equal size. All sizes are in MiB. */
    private static DiskBudget budget(long free, long log, long data) {
        return new DiskBudget(free * MIB, log * MIB, data * MIB, data * MIB, data * MIB / 4);
    }

    @Test
    void aRoomyDiskChangesNothing() {
        DiskBudget budget = budget(20_000, 2_000, 1_000);

        assertThat(budget.isFull(false)).isFalse();
        assertThat(budget.isLogTooLarge()).isFalse();
        assertThat(budget.keepsOneCheckpoint()).isFalse();
        assertThat(budget.segmentBytes()).isGreaterThanOrEqualTo(NodeLogOptions.DEFAULT_SEGMENT_BYTES);
        assertThat(budget.reserveBytes(true)).isZero();
    }

    @Test
    void aLargeLogIsShortenedAndDoesNotMakeTheNodeFull() {
        DiskBudget budget = budget(10, 168, 2);

        assertThat(budget.isLogTooLarge()).isTrue();
        assertThat(budget.isFull(false)).isFalse();
    }

    @Test
    void dataMayTakeTwoThirdsOfAVolume() {
        assertThat(budget(300, 30, 670).isFull(false)).isFalse();
        assertThat(budget(300, 30, 670).keepsOneCheckpoint()).isTrue();
        assertThat(budget(220, 30, 750).isFull(false)).isTrue();
    }

    @Test
    void theLogLeavesRoomForTheLargestCheckpoint() {
        for (long log = 0; log < 100; log++) {
            DiskBudget budget = budget(300 - log, log, 700);

            assertThat(budget.freeBytes() - budget.logMostBytes()).isGreaterThan(budget.largestBytes());
        }
    }

    @Test
    void deletesPassEvenIfNoCheckpointFits() {
        assertThat(budget(20, 5, 700).logShareBytes()).isPositive();
    }

    @Test
    void deletesPassWheneverALongLogLeavesNoRoomForACheckpoint() {
        for (long free = 2; free <= 10; free++) {
            DiskBudget budget = budget(free, 20, 32);

            assertThat(budget.cannotShortenLog()).isTrue();
            assertThat(budget.logShareBytes()).as("with %d MiB free", free).isPositive();
        }
    }

    @Test
    void anOlderCheckpointThatIsAboutToBeDeletedCountsAsRoom() {
        DiskBudget budget = new DiskBudget(10 * MIB, 6 * MIB, 23 * MIB, 13 * MIB, 13 * MIB);

        assertThat(budget.isLogTooLarge()).isTrue();
        assertThat(budget.keepsOneCheckpoint()).isTrue();
        assertThat(budget.cannotShortenLog()).isFalse();
    }

    @Test
    void smallEntriesStopWhileTheCheckpointStillFits() {
        DiskBudget budget = new DiskBudget(10 * MIB + MIB / 4, 20 * MIB, 32 * MIB, 32 * MIB, 8 * MIB);

        assertThat(budget.cannotShortenLog()).isFalse();
        assertThat(budget.logShareBytes()).isZero();
    }
}
