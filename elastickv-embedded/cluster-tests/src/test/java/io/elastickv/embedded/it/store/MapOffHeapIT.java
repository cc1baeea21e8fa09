package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.PutOptions;
import io.elastickv.embedded.ProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** With off-heap storage, neither the keys of a map nor their expiry times use the heap. */
@Timeout(180)
@Tag("ci")
class MapOffHeapIT {
    private static final int PARTITIONS = 200;
    private static final int PARTITION_SIZE = 1_000;
    private static final String PADDING = "x".repeat(700);

    private static String key(int partition, int number) {
        return "{" + partition + "}" + number + PADDING;
    }

    @Test
    @Tag("extended")
    void theKeysOfAMapCanBeLargerThanTheHeap(@TempDir Path directory) {
        try (ProcessCluster cluster = new ProcessCluster(directory, "128m", Map.of("storage", "OFF_HEAP"), 1)) {
            Duration timeout = Duration.ofSeconds(60);
            KeyValueStore store = cluster.client().store().withTimeout(timeout);
            var map =
                    cluster.client().map("users", Codecs.utf8(), Codecs.utf8()).withTimeout(timeout);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                Batch.Builder batch = Batch.builder();
                for (int i = 0; i < PARTITION_SIZE; i++) {
                    PutOptions expiring = PutOptions.defaults().expireAfter(Duration.ofHours(1 + i));
                    batch.put(map.storeKey(key(partition, i)), Bytes.utf8("v" + i), expiring);
                }
                assertThat(store.execute(batch.build()).applied()).isTrue();
            }

            assertThat(map.size()).isEqualTo(PARTITIONS * PARTITION_SIZE);
            assertThat(map.get(key(0, 7))).contains("v7");
            assertThat(map.entries("{42}")).hasSize(PARTITION_SIZE);
            assertThat(cluster.member(0).output()).doesNotContain("OutOfMemoryError", "is full");
        }
    }
}
