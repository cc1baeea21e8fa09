package io.elastickv.redis.internal.hyperloglog;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.data.Percentage.withPercentage;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SketchTest {

    private static final int SPARSE_LIMIT = 3000;

    private static Sketch withNumbers(int count, long sparseLimit) {
        Sketch sketch = Sketch.empty(sparseLimit);
        for (int i = 0; i < count; i++) {
            sketch.add(Integer.toString(i).getBytes(UTF_8));
        }
        return sketch;
    }

    private static Registers registers(Sketch sketch) {
        Registers registers = new Registers();
        sketch.addTo(registers);
        return registers;
    }

    private static byte[] dense(Sketch sketch) {
        Sketch copy = Sketch.of(sketch.toBytes(), SPARSE_LIMIT);
        copy.makeDense();
        return copy.toBytes();
    }

    @Test
    void theBytesAreThoseOfRedis() {
        Sketch sketch = Sketch.empty(SPARSE_LIMIT);
        for (String element : new String[] {"a", "b", "c", "an element of more than 8 bytes"}) {
            assertThat(sketch.add(element.getBytes(UTF_8))).isTrue();
        }
        sketch.invalidateCount();
        assertThat(HexFormat.of().formatHex(sketch.toBytes()))
                .isEqualTo("48594c4c01000000000000000000008047268459cb8050b1844bfb80425a");
    }

    @Test
    void theEstimateIsCloseAtEverySize() {
        assertThat(registers(withNumbers(0, SPARSE_LIMIT)).estimate()).isZero();
        for (int count = 1; count <= 1_000_000; count *= 10) {
            assertThat(registers(withNumbers(count, SPARSE_LIMIT)).estimate()).isCloseTo(count, withPercentage(3));
        }
    }

    @Test
    void bothEncodingsHoldTheSameRegisters() {
        Sketch sparse = withNumbers(5_000, Long.MAX_VALUE);
        Sketch dense = withNumbers(5_000, 0);
        assertThat(sparse.isDense()).isFalse();
        assertThat(dense(sparse)).isEqualTo(dense.toBytes());
    }

    @Test
    void aRankThatNoRunCanHoldMakesTheSketchDense() {
        Registers high = new Registers();
        high.raise(Registers.COUNT - 1, Registers.MAX_RANK);
        Sketch sketch = withNumbers(10, SPARSE_LIMIT);
        sketch.addAll(high);
        assertThat(sketch.isDense()).isTrue();
        assertThat(registers(sketch).get(Registers.COUNT - 1)).isEqualTo(Registers.MAX_RANK);
        assertThat(registers(sketch).estimate()).isEqualTo(11);
    }

    @Test
    void damagedBytesAreDecodedOrRefusedAndNeverModified() {
        long seed = Long.getLong("elastickv.seed", 74);
        Random random = new Random(seed);
        byte[][] samples = {
            withNumbers(0, SPARSE_LIMIT).toBytes(),
            withNumbers(20, SPARSE_LIMIT).toBytes(),
            withNumbers(1_500, SPARSE_LIMIT).toBytes(),
            withNumbers(5_000, SPARSE_LIMIT).toBytes()
        };
        int[] outcomes = new int[3];
        for (int round = 0; round < 2_000; round++) {
            byte[] damaged = damage(samples[random.nextInt(samples.length)], random);
            byte[] original = damaged.clone();
            try {
                outcomes[exercise(damaged, random)]++;
                assertThat(damaged).isEqualTo(original);
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ", round " + round, e);
            }
        }
        assertThat(outcomes).doesNotContain(0);
    }

    private static byte[] damage(byte[] sample, Random random) {
        int length = switch (random.nextInt(8)) {
            case 0 -> 1 + random.nextInt(sample.length);
            case 1 -> sample.length + random.nextInt(70_000);
            default -> sample.length;
        };
        byte[] damaged = Arrays.copyOf(sample, length);
        if (random.nextBoolean()) {
            Arrays.fill(damaged, Math.min(length, sample.length), length, (byte) random.nextInt());
        }
        for (int changes = random.nextInt(4); changes > 0; changes--) {
            damaged[random.nextInt(length)] = (byte) random.nextInt();
        }
        return damaged;
    }

    /** Returns 0 if the bytes are not a sketch, 1 if the sketch is corrupt, and 2 if the sketch is valid. */
    private static int exercise(byte[] bytes, Random random) {
        Sketch sketch = Sketch.of(bytes, SPARSE_LIMIT);
        if (sketch == null) {
            return 0;
        }
        byte[] element = Long.toString(random.nextLong()).getBytes(UTF_8);
        try {
            sketch.add(element);
            assertThat(sketch.add(element)).isFalse();
            assertThat(registers(sketch).estimate()).isPositive();
        } catch (CorruptSketchException corrupt) {
            return 1;
        }
        // Adding to a valid sketch gives the same registers before and after a conversion.
        Sketch converted = Sketch.of(bytes, SPARSE_LIMIT);
        converted.makeDense();
        converted.add(element);
        assertThat(converted.toBytes()).isEqualTo(dense(sketch));
        return 2;
    }
}
