package io.elastickv.embedded.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.storage.DiskSpace;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class DiskGuardTest {
    private long free;
    private long stored;
    private long seconds;
    private boolean full;

    /** The disk has a reserve of 1,000 bytes. */
    private final DiskGuard guard =
            new DiskGuard(() -> new DiskSpace(4_000, free), () -> stored, () -> TimeUnit.SECONDS.toNanos(seconds));

    private long capacityAt(long seconds, long stored, long free) {
        this.seconds = seconds;
        this.stored = stored;
        this.free = free;
        full = guard.poll(full) != null;
        return guard.capacityBytes();
    }

    @Test
    void aSmallStoreFitsOnALargeDiskThatOthersHaveAlmostFilled() {
        DiskGuard onLargeDisk = new DiskGuard(() -> new DiskSpace(1L << 40, 500L << 20), () -> stored, () -> 0);

        stored = 100 << 20;
        assertThat(onLargeDisk.poll(false)).isNull();
        stored = 500 << 20;
        assertThat(onLargeDisk.poll(false)).contains("500 MiB free");
    }

    @Test
    void theCapacityRisesWhenAnotherProgramFreesSpace() {
        assertThat(capacityAt(0, 0, 900)).isZero();
        assertThat(capacityAt(1, 0, 1_900)).isEqualTo(400);
    }

    @Test
    void theCapacityFallsOnlyAfterDeletionsHaveHadTimeToFreeSpace() {
        assertThat(capacityAt(0, 1_000, 1_900)).isEqualTo(1_450);
        assertThat(capacityAt(100, 1_000, 800)).isEqualTo(1_450);
        assertThat(capacityAt(120, 1_000, 800)).isEqualTo(1_450);
        long lowered = capacityAt(131, 1_000, 800);
        assertThat(lowered).isBetween(700L, 799L);
        assertThat(capacityAt(150, 700, 800)).isEqualTo(lowered);
    }
}
