package io.elastickv.embedded.internal.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.MemoryInfo;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class MemoryLevelTest {
    private MemoryLevel level;

    private long offHeapCapacity(long stored, long used) {
        level = MemoryLevel.of(new MemoryInfo("n", true, stored, used, OptionalLong.of(1000), false), level);
        return level.capacityBytes();
    }

    @Test
    void evictionDoesNotLowerTheCapacityOfAProcessThatKeepsItsSize() {
        assertThat(offHeapCapacity(400, 800)).isEqualTo(600);
        assertThat(offHeapCapacity(200, 800)).isEqualTo(600);
    }

    @Test
    void theCapacityFollowsTheMemoryOfTheApplication() {
        assertThat(offHeapCapacity(400, 800)).isEqualTo(600);
        assertThat(offHeapCapacity(400, 900)).isEqualTo(500);
        assertThat(offHeapCapacity(100, 500)).isEqualTo(600);
    }

    @Test
    void spaceThatTheProcessHasReturnedIsNotCountedTwice() {
        assertThat(offHeapCapacity(100, 950)).isEqualTo(150);
        assertThat(offHeapCapacity(20, 870)).isEqualTo(150);
    }

    @Test
    void aLargeApplicationLeavesRoomForSmallCaches() {
        assertThat(offHeapCapacity(10, 1020)).isEqualTo(50);
    }

    @Test
    void stateLeavesTheLastPercentsUnlessItIsSmallOrCopiesCanGiveWay() {
        offHeapCapacity(940, 940);
        assertThat(level.stateRoomBytes(500, 0)).isEqualTo(10);
        assertThat(level.stateRoomBytes(500, 30)).isEqualTo(20);
        assertThat(level.stateRoomBytes(500, 100)).isEqualTo(40);
        assertThat(level.stateRoomBytes(20, 0)).isEqualTo(30);
        offHeapCapacity(985, 985);
        assertThat(level.stateRoomBytes(0, 100)).isZero();
    }

    @Test
    void smallCachesShrinkOnlyIfTheyAreManyOrTheNodeIsAlmostFull() {
        offHeapCapacity(950, 950);
        assertThat(level.excessBytes(50, 100)).isZero();
        assertThat(level.excessBytes(60, 60)).isEqualTo(10);
        assertThat(level.excessBytes(10, 130)).isEqualTo(30);
        offHeapCapacity(980, 980);
        assertThat(level.excessBytes(10, 50)).isEqualTo(30);
    }

    @Test
    void onlySmallCachesHaveRoomAboveEightyPercent() {
        offHeapCapacity(850, 850);
        assertThat(level.roomBytes(100)).isZero();
        assertThat(level.roomBytes(-10)).isEqualTo(30);
        offHeapCapacity(950, 950);
        assertThat(level.roomBytes(-10)).isZero();
    }
}
