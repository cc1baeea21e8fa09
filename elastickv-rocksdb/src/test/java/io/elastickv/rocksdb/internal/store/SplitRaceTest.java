package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.SLOT;
import static io.elastickv.rocksdb.internal.store.DiskFixture.assertHolds;
import static io.elastickv.rocksdb.internal.store.DiskFixture.key;
import static io.elastickv.rocksdb.internal.store.DiskFixture.put;
import static io.elastickv.rocksdb.internal.store.DiskFixture.value;

import io.elastickv.embedded.internal.storage.ShardStore;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Splits a store while other code writes under the store's lock, as the indexing of a large slot does. */
@Timeout(60)
class SplitRaceTest {

    private int keys = 1;

    @Test
    void theNewStoreHasEveryRowThatWasWrittenBeforeItsSlotMoved(@TempDir Path directory) throws Exception {
        try (DiskFixture disk = new DiskFixture(directory, 64 << 20);
                RocksStore store = disk.newStore()) {
            writeAtEachRelease(store);
            put(store, 0, 1, 1);
            store.disk().prepareSplit();

            try (ShardStore right = store.split(SLOT)) {
                assertHolds(right, keys, 1);
            }
        }
    }

    /** Adds a key whenever this thread releases the lock. A second thread would rarely hit such a brief gap. */
    @SuppressWarnings("serial")
    private void writeAtEachRelease(RocksStore store) throws ReflectiveOperationException {
        Thread splitting = Thread.currentThread();
        Field lock = Contents.class.getDeclaredField("lock");
        lock.setAccessible(true);
        lock.set(store.contents, new ReentrantLock() {
            @Override
            public void unlock() {
                try {
                    if (Thread.currentThread() == splitting
                            && getHoldCount() == 1
                            && store.contents.databaseIfOpen() != null
                            && store.contents.last() >= SLOT) {
                        store.put(SLOT, key(keys), value(keys, 1), 1, 0);
                        keys++;
                    }
                } finally {
                    super.unlock();
                }
            }
        });
    }
}
