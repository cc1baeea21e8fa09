package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.SLOT;
import static io.elastickv.rocksdb.internal.store.DiskFixture.assertHolds;
import static io.elastickv.rocksdb.internal.store.DiskFixture.key;
import static io.elastickv.rocksdb.internal.store.DiskFixture.put;
import static io.elastickv.rocksdb.internal.store.DiskFixture.value;

import io.elastickv.embedded.internal.storage.ShardStore;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Splits a store while another thread writes under the store's lock, as the indexing of a large slot does. */
@Timeout(60)
class SplitRaceTest {

    private static final int MAX_KEYS = 2_000;

    @RepeatedTest(5)
    void theNewStoreHasEveryRowThatWasWrittenBeforeItsSlotMoved(@TempDir Path directory) throws InterruptedException {
        try (DiskFixture disk = new DiskFixture(directory, 64 << 20);
                RocksStore store = disk.newStore()) {
            put(store, 0, 1, 1);
            store.disk().prepareSplit();
            CountDownLatch writing = new CountDownLatch(1);
            CompletableFuture<Integer> keys = CompletableFuture.supplyAsync(() -> {
                int count = 1;
                while (count < MAX_KEYS && putUnlessMoved(store, count)) {
                    count++;
                    writing.countDown();
                }
                return count;
            });
            writing.await();

            try (ShardStore right = store.split(SLOT)) {
                assertHolds(right, keys.join(), 1);
            }
        }
    }

    private static boolean putUnlessMoved(RocksStore store, int number) {
        byte[] value = value(number, 1);
        return store.contents.locked(() -> {
            if (store.contents.last() < SLOT) {
                return false;
            }
            store.put(SLOT, key(number), value, 1, 0);
            return true;
        });
    }
}
