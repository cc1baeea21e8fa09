package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Env;
import org.rocksdb.Options;
import org.rocksdb.Priority;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

class DiskThreadsTest {

    @TempDir
    Path directory;

    @Test
    void storesThatWaitForTheDiskNeedNoThreadEach() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        try (DiskFixture disk = new DiskFixture(directory, 4 << 20);
                RocksStore stalled = disk.newStore()) {
            put(stalled, 0, 1, 1);
            List<CompletableFuture<?>> waits = new ArrayList<>();
            // A flush needs this monitor to start.
            synchronized (stalled.contents.database().flushes()) {
                for (int keys = 1; waits.size() < 100; keys++) {
                    CompletableFuture<?> writable = stalled.disk().whenWritable();
                    if (writable.isDone()) {
                        put(stalled, keys, keys + 1, 1);
                    } else {
                        waits.add(writable);
                    }
                }
            }
            waits.forEach(CompletableFuture::join);
            assertFewNewThreads(before);
        }
    }

    @Test
    void storesThatWaitForTheirUpkeepNeedNoThreadEach() {
        try (DiskFixture disk = new DiskFixture(directory, 64 << 20)) {
            List<RocksStore> stores = Stream.generate(disk::newStore).limit(12).toList();
            stores.forEach(store -> put(store, 0, 1, 1));
            Set<Thread> before = Thread.getAllStackTraces().keySet();
            // The upkeep of the first store needs this lock, and the other stores must wait for their turn.
            stores.get(0).contents.update(() -> {
                for (RocksStore store : stores) {
                    store.contents.hasForeignRows = true;
                    store.compact();
                }
            });
            assertFewNewThreads(before);
            stores.forEach(RocksStore::close);
        }
    }

    private static void assertFewNewThreads(Set<Thread> before) {
        assertThat(Thread.getAllStackTraces().keySet())
                .filteredOn(
                        thread -> !before.contains(thread) && thread.getName().contains("-disk-"))
                .hasSizeLessThan(10);
    }

    @Test
    void closingANodeLeavesTheThreadsForADatabaseOfTheApplication() throws RocksDBException {
        try (DiskFixture disk = new DiskFixture(directory.resolve("node"), 4 << 20);
                Options options = new Options().setCreateIfMissing(true);
                RocksDB own = RocksDB.open(options, directory.resolve("own").toString())) {
            disk.node.close();

            assertThat(Env.getDefault().getBackgroundThreads(Priority.LOW)).isPositive();
            own.put(new byte[1], new byte[1]);
            own.compactRange();
        }
    }
}
