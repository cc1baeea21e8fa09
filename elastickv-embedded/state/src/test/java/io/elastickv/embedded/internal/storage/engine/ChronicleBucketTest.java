package io.elastickv.embedded.internal.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.field.StoredValue;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ChronicleBucketTest {

    private static byte[] key(long n) {
        return ByteBuffer.allocate(8).putLong(n).array();
    }

    /**
     * This workload exceeds the map's capacity, and then repeatedly replaces every value with a larger value. A plain
     * Chronicle Map loses entries under this workload, but the bucket must not.
     */
    @Test
    void growingOverwritesFarBeyondTheCapacityLoseNothing() {
        long seed = 1;
        Random random = new Random(seed);
        ChronicleBucket bucket = new ChronicleBucket(new StorageOptions(256, 64, 2, 16 * 1024), null);
        int keys = 10_000;
        Map<Integer, byte[]> model = new HashMap<>();
        for (int size : new int[] {10, 120, 400, 1_500, 5_000}) {
            for (int i = 0; i < keys; i++) {
                int n = random.nextInt(keys);
                byte[] value = new byte[random.nextInt(size) + size];
                random.nextBytes(value);
                assertThat(bucket.put(key(n), value, i, 0) == null)
                        .as("seed %d", seed)
                        .isEqualTo(model.put(n, value) == null);
            }
            for (int n = 0; n < keys; n++) {
                StoredValue found = bucket.get(key(n));
                byte[] expected = model.get(n);
                assertThat(found == null ? expected == null : Arrays.equals(found.value(), expected))
                        .as("seed %d, size %d, key %d", seed, size, n)
                        .isTrue();
            }
        }
        assertThat(bucket.isResizing()).isTrue();
        for (int n = 0; n < keys; n++) {
            assertThat(bucket.remove(key(n)) != null).isEqualTo(model.containsKey(n));
            assertThat(bucket.get(key(n))).isNull();
        }
        bucket.compact();
        while (bucket.isResizing()) {
            bucket.moveEntries();
        }
        assertThat(bucket.offHeapBytes()).as("empty maps are closed").isZero();
        bucket.close();
    }

    @Test
    void piecesOfReplacedValuesAreFreed() {
        StorageOptions options = new StorageOptions(256, 64, 2, 1024);
        ChronicleBucket bucket = new ChronicleBucket(options, null);
        byte[] value = new byte[300_000];
        for (int i = 0; i < 50; i++) {
            bucket.put(key(1), value, i, 0);
        }
        long before = bucket.offHeapBytes();
        for (int i = 0; i < 300; i++) {
            bucket.put(key(1), value, i, 0);
            if (i % 10 == 0) {
                bucket.remove(key(1));
            }
        }
        assertThat(bucket.offHeapBytes()).isLessThanOrEqualTo(before * 3);
        bucket.close();
    }
}
