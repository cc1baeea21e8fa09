package io.elastickv.embedded.internal.routing.leader;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MemoryLimitsTest {

    private static final long MIB = 1 << 20;

    @Test
    void allThatIsHeldFitsIntoTheHeap() {
        for (long heap = 96 * MIB; heap <= 64L << 30; heap += heap / 3) {
            MemoryLimits limits = MemoryLimits.of(heap);
            // Add up the limits for a node that leads a shard and sends to two followers.
            long held = limits.pendingBytes()
                    + limits.forwardedBytes()
                    + 2 * limits.sendingBytes()
                    + 2L * limits.outboxBytes()
                    + limits.uncommittedBytes()
                    + 2 * limits.inFlightBytes()
                    + limits.cachedBytes();
            assertThat(held).as("of a heap of %d MiB", heap / MIB).isLessThan(heap / 2);
        }
    }

    @Test
    void aLargeHeapHasTheLimitsThatItAlwaysHad() {
        MemoryLimits limits = MemoryLimits.of(8L << 30);
        assertThat(limits.pendingBytes()).isEqualTo(256 * MIB);
        assertThat(limits.cachedBytes()).isEqualTo(8 * MIB);
    }

    @Test
    void aLimitThatDoesNotFitIntoTheHeapIsLowered() {
        long heap = Runtime.getRuntime().maxMemory();
        assertThat(MemoryLimits.pendingBytes("n1", Long.MAX_VALUE)).isLessThan(heap / 2);
        assertThat(MemoryLimits.pendingBytes("n1", 1000L)).isEqualTo(1000);
    }
}
