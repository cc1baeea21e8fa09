package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.SLOT;
import static io.elastickv.rocksdb.internal.store.DiskFixture.assertHolds;
import static io.elastickv.rocksdb.internal.store.DiskFixture.key;
import static io.elastickv.rocksdb.internal.store.DiskFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class MemoryBudgetTest {

    private static final long BUDGET_BYTES = 16 << 20;

    @TempDir
    Path directory;

    @Test
    void manyStoresWithMoreDataThanMemoryStayWithinTheBudget() {
        try (DiskFixture disk = new DiskFixture(directory, BUDGET_BYTES)) {
            List<RocksStore> stores = Stream.generate(disk::newStore).limit(32).toList();
            Random random = new Random(1);
            long peak = 0;
            for (int keys = 50; keys <= 1_500; keys += 50) {
                for (RocksStore store : stores) {
                    put(store, keys - 50, keys, 1);
                    random.ints(10, 0, keys)
                            .forEach(number ->
                                    assertThat(store.get(SLOT, key(number))).isNotNull());
                    peak = Math.max(peak, disk.node.memoryBytes());
                }
            }
            stores.forEach(RocksStore::close);
            assertThat(peak).isBetween(BUDGET_BYTES / 2, BUDGET_BYTES);
        }
    }

    @Test
    void aStalledFlushFirstRefusesAndThenDelaysTheWritesOfAllStores() {
        try (DiskFixture disk = new DiskFixture(directory, BUDGET_BYTES);
                RocksStore stalled = disk.newStore();
                RocksStore other = disk.newStore()) {
            put(other, 0, 1, 1);
            int keys = 0;
            CompletableFuture<?> writable;
            // A flush needs this monitor to start.
            synchronized (stalled.contents.database().flushes()) {
                for (; !other.disk().isCongested(); keys++) {
                    assertThat(other.disk().whenWritable()).isDone();
                    put(stalled, keys, keys + 1, 1);
                }
                int congestedAt = keys;
                for (; other.disk().whenWritable().isDone(); keys++) {
                    assertThat(stalled.dataBytes()).isLessThan(BUDGET_BYTES / 2);
                    put(stalled, keys, keys + 1, 1);
                }
                writable = other.disk().whenWritable();
                assertThat(keys).isGreaterThan(congestedAt);
                assertThat(disk.node.memoryBytes())
                        .as("the buffers count as used memory")
                        .isBetween(stalled.dataBytes(), BUDGET_BYTES);
            }
            writable.join();
            assertThat(other.disk().isCongested()).isFalse();
            assertHolds(stalled, keys, 1);
        }
    }
}
