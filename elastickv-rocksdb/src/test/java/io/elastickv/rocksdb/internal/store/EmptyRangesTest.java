package io.elastickv.rocksdb.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EmptyRangesTest {

    private final EmptyRanges ranges = new EmptyRanges();

    @Test
    void aCursorSkipsExactlyThePositionsThatAreKnownToBeEmpty() {
        Random random = new Random(1);
        BitSet empty = new BitSet();
        for (int i = 0; i < 10_000; i++) {
            int at = random.nextInt(200);
            if (random.nextBoolean()) {
                int end = at + random.nextInt(12);
                ranges.add(row(at), row(end));
                empty.set(at, end);
            } else {
                ranges.inserted(row(at));
                empty.clear(at, empty.nextClearBit(at));
            }
            int probe = 1 + random.nextInt(210);
            assertThat(ranges.skip(row(probe), false))
                    .isEqualTo(empty.get(probe) ? row(empty.nextClearBit(probe)) : null);
            assertThat(ranges.skip(row(probe), true))
                    .isEqualTo(empty.get(probe - 1) ? row(empty.previousClearBit(probe - 1) + 1) : null);
        }
    }

    @Test
    void theNumberOfRangesIsBounded() {
        IntStream.range(0, 2_000).forEach(i -> ranges.add(row(2 * i), row(2 * i + 1)));

        assertThat(IntStream.range(0, 4_000).filter(at -> ranges.skip(row(at), false) != null))
                .hasSize(512)
                .contains(3_998)
                .allMatch(at -> at % 2 == 0);
    }

    private static byte[] row(int position) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(position).array();
    }
}
