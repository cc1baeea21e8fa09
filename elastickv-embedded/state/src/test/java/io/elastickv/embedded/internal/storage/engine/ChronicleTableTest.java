package io.elastickv.embedded.internal.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ChronicleTableTest {

    private static final long MAX_MAP_BYTES = 1 << 20;

    private final ChronicleTable table = new ChronicleTable(
            new StorageOptions(256, 64, 4, 16 * 1024), new TableSize(1, 8, 100), 20_000, MAX_MAP_BYTES);
    private final Map<Integer, byte[]> model = new HashMap<>();
    private final Random random = new Random(1);

    @AfterEach
    void close() {
        table.close();
    }

    @Test
    void aTableGrowsAndShrinksWhileItIsChangedAndNoMapExceedsTheLimit() {
        for (int i = 0; i < 40_000; i++) {
            write(random.nextInt(30_000), random.nextInt(600));
            if (random.nextInt(100) == 0) {
                table.moveEntries();
            }
        }
        assertContents(30_000);
        finishResizing();
        assertThat(table.maps()).hasSizeGreaterThan(4).allMatch(map -> map.peakBytes() < 2 * MAX_MAP_BYTES);
        long full = residentBytes();

        for (int key = 1_000; key < 30_000; key++) {
            assertThat(table.remove(key(key), ChronicleGeneration::copyOf)).isEqualTo(model.remove(key));
            if (key % 5_000 == 0) {
                table.compact();
            } else if (key % 100 == 0) {
                table.moveEntries();
            }
        }
        table.compact();
        finishResizing();
        assertContents(30_000);
        assertThat(residentBytes()).isLessThan(full / 8);
    }

    @Test
    void aSmallSavingWaitsUntilTheWritesHaveStopped() {
        for (int key = 0; key < 2_000; key++) {
            write(key, 100);
        }
        finishResizing();
        for (int key = 0; key < 1_500; key++) {
            assertThat(table.remove(key(key), ChronicleGeneration::copyOf)).isEqualTo(model.remove(key));
        }

        write(1_999, 100);
        table.compact();
        assertThat(table.isResizing()).isFalse();

        table.compact();
        assertThat(table.isResizing()).isTrue();
        finishResizing();
        assertContents(2_000);
    }

    @Test
    void overwritingEveryValueDoesNotLeaveASecondCopy() {
        for (int round = 0; round < 3; round++) {
            for (int key = 0; key < 1_000; key++) {
                write(key, 10_000);
            }
            finishResizing();
            assertThat(residentBytes()).isLessThan(11_000_000);
        }
        assertContents(1_000);
    }

    @Test
    void overwritesOfEqualLengthMixWithOtherWrites() {
        // Most writes in this loop keep the value's length, so they overwrite the value in place. The remaining writes
        // are mixed in at random. Every other kind of write is thus tested right after an in-place overwrite, even
        // while the table is being resized.
        for (int i = 0; i < 60_000; i++) {
            int key = random.nextInt(1 + i / 10);
            write(key, random.nextInt(10) == 0 ? random.nextInt(3) * 50 : key % 3 * 50);
            if (i % 500 == 0) {
                table.moveEntries();
            }
        }
        assertContents(6_001);
    }

    private void write(int key, int length) {
        byte[] value = new byte[length];
        random.nextBytes(value);
        assertThat(table.write(key(key), value, ChronicleGeneration::copyOf)).isEqualTo(model.put(key, value));
    }

    private void finishResizing() {
        while (table.isResizing()) {
            table.moveEntries();
        }
    }

    private long residentBytes() {
        return table.maps().stream().mapToLong(ChronicleGeneration::peakBytes).sum();
    }

    private void assertContents(int keys) {
        for (int key = 0; key < keys; key++) {
            assertThat(table.read(key(key), ChronicleGeneration::copyOf)).isEqualTo(model.get(key));
        }
        assertThat(table.maps().stream().mapToLong(ChronicleGeneration::entries).sum())
                .isEqualTo(model.size());
    }

    private static byte[] key(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }
}
