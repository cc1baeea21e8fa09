package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.MemoryInfo;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class NodeCapacitiesTest {
    private final NodeCapacities capacities = new NodeCapacities();

    private long offHeapCapacity(long stored, long used) {
        var node = new MemoryInfo("n", true, stored, used, OptionalLong.of(1000), false);
        return capacities.estimate(List.of(node)).get(0).capacityBytes();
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
    void aSilentNodeIsRememberedForAWhile() {
        offHeapCapacity(400, 800);
        for (int i = 0; i < 3; i++) {
            assertThat(capacities.estimate(List.of())).containsExactly(new NodeCapacities.Usage(400, 600));
        }
        assertThat(capacities.estimate(List.of())).isEmpty();
    }

    @Test
    void aLargeApplicationLeavesRoomForSmallCaches() {
        assertThat(offHeapCapacity(10, 1020)).isEqualTo(50);
    }
}
