package io.elastickv.rocksdb.internal.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class RowCacheTest {
    @Test
    void aHitIsAlwaysTheLastValueOfThatKeyAndGeneration() {
        RowCache cache = new RowCache(1 << 20);
        Random random = new Random(1);
        Map<Integer, byte[]> model = new HashMap<>();
        int hits = 0;
        for (int step = 0; step < 200_000; step++) {
            int id = random.nextInt(1 + random.nextInt(20_000));
            byte[] key = Integer.toString(id / 3).getBytes(UTF_8);
            byte[] found = cache.get(id % 3, key);
            if (found != null) {
                hits++;
                assertThat(found).isEqualTo(model.get(id));
            }
            byte[] value = new byte[random.nextInt(random.nextInt(50) == 0 ? 12_000 : 60)];
            random.nextBytes(value);
            if (random.nextBoolean()) {
                cache.put(id % 3, key, value);
            } else {
                cache.written(id % 3, key, value);
            }
            model.put(id, value);
        }
        assertThat(hits).as("the cache both keeps and evicts rows").isBetween(20_000, 150_000);
    }

    @Test
    void aRowThatIsReadOftenOutlastsAStreamOfOtherRows() {
        RowCache cache = new RowCache(1 << 20);
        byte[] hot = "hot".getBytes(UTF_8);
        cache.put(1, hot, hot);
        for (int id = 0; id < 10_000; id++) {
            cache.put(1, Integer.toString(id).getBytes(UTF_8), new byte[1_000]);
            assertThat(cache.get(1, hot)).isEqualTo(hot);
        }
    }
}
