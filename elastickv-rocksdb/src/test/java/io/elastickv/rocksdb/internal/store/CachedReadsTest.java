package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.SLOT;
import static io.elastickv.rocksdb.internal.store.DiskFixture.checkpoint;
import static io.elastickv.rocksdb.internal.store.DiskFixture.key;
import static io.elastickv.rocksdb.internal.store.DiskFixture.put;
import static io.elastickv.rocksdb.internal.store.DiskFixture.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.rocksdb.internal.db.Changes;
import io.elastickv.rocksdb.internal.db.Cursor;
import io.elastickv.rocksdb.internal.db.Database;
import io.elastickv.rocksdb.internal.db.Databases;
import io.elastickv.rocksdb.internal.db.RowCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that RocksDB answers a read from its cache either correctly or not at all. */
@Tag("slow")
class CachedReadsTest {

    private static final int KEYS = 4_000;
    private static final int KEYS_PER_FILE = 100;

    @TempDir
    Path directory;

    private final NavigableMap<Integer, byte[]> model = new TreeMap<>();
    private final Random random = new Random(1);

    @Test
    void aStoreMissesUntilABlockingReadHasLoadedTheData() throws IOException {
        try (DiskFixture disk = new DiskFixture(directory, 16 << 20);
                RocksStore store = disk.newStore()) {
            put(store, 0, 2_000, 1);
            checkpoint(store, disk.newDirectory(1), 1, () -> {});
            // The puts have filled the row cache.
            store.contents.update(() -> store.contents.slot(SLOT).generation = RowCache.newGeneration());
            List<Supplier<Object>> reads = List.of(
                    () -> store.get(SLOT, key(700)).value(),
                    () -> store.describe(SLOT, key(600)),
                    () -> store.read(SLOT, view -> view.count(new KeyInterval(key(1_000), key(1_900)))));
            for (Supplier<Object> read : reads) {
                assertThatThrownBy(() -> CachedReads.call(read)).isInstanceOf(CachedReads.Miss.class);
                Object loaded = read.get();
                assertThat(CachedReads.call(read)).isEqualTo(loaded);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 1_000})
    void aPreparedRemovalNeedsNoDisk(int count) throws IOException {
        try (DiskFixture disk = new DiskFixture(directory, 16 << 20);
                RocksStore store = disk.newStore()) {
            put(store, 0, 2_000, 1);
            store.contents.update(() -> store.setExpiry(SLOT, key(5), 100));
            checkpoint(store, disk.newDirectory(1), 1, () -> {});
            KeyInterval keys = new KeyInterval(key(0), key(count));

            store.disk().prepareRemoval(SLOT, keys);

            long live = CachedReads.call(() -> {
                long counted = store.read(SLOT, view -> view.count(keys) - view.countExpired(keys, 100));
                store.contents.update(() -> store.removeRange(SLOT, keys));
                return counted;
            });
            assertThat(live).isEqualTo(count - 1);
        }
    }

    @Test
    void aPartlyCachedDatabaseNeverReturnsAnAbsentOrStaleRow() {
        try (DiskFixture disk = new DiskFixture(directory, 4 << 20)) {
            Database database = reopenedWithManyFiles(disk.node);
            int[] misses = new int[3];
            for (int round = 1; round <= 6; round++) {
                for (int i = 0; i < 3_000; i++) {
                    int kind = i % 3;
                    int number = random.nextInt(KEYS);
                    try {
                        CachedReads.call(() -> check(database, kind, number));
                    } catch (CachedReads.Miss e) {
                        misses[kind]++;
                        if (random.nextInt(8) == 0) {
                            check(database, kind, number);
                        }
                    }
                }
                // The old rows stay cached, while the rows that replace them are only on disk.
                change(database, round);
                database.flushes().image().join();
            }
            assertThat(IntStream.of(misses)).allMatch(count -> count > 100 && count < 5_900);
        }
    }

    /** RocksDB opens only a few table files at the start. A read of the others takes a different path. */
    private Database reopenedWithManyFiles(Databases node) {
        try (Database database = node.open(node.newPath(), DiskFixture.SLOTS)) {
            Path image = null;
            for (int first = 0; first < KEYS; first += KEYS_PER_FILE) {
                Changes changes = new Changes();
                IntStream.range(first, first + KEYS_PER_FILE).forEach(number -> write(changes, number, 0));
                database.write(changes);
                image = database.flushes().image().join().directory();
            }
            return node.open(image, DiskFixture.SLOTS);
        }
    }

    private void write(Changes changes, int number, int version) {
        model.put(number, value(number, version));
        changes.put(key(number), model.get(number));
    }

    private void change(Database database, int version) {
        Changes changes = new Changes();
        for (int i = 0; i < 400; i++) {
            int number = random.nextInt(KEYS);
            if (i % 100 == 0) {
                changes.deleteRange(key(number), key(number + 30));
                model.subMap(number, number + 30).clear();
            } else if (i % 4 == 0) {
                changes.delete(key(number));
                model.remove(number);
            } else {
                write(changes, number, version);
            }
        }
        database.write(changes);
    }

    /** Checks a get (kind 0), a forward cursor (1) or a reverse cursor (2). */
    private boolean check(Database database, int kind, int number) {
        if (kind == 0) {
            assertThat(database.get(key(number))).isEqualTo(model.get(number));
            return true;
        }
        boolean reverse = kind == 2;
        int end = number + 12;
        NavigableMap<Integer, byte[]> rows = model.subMap(number, true, end, false);
        try (Cursor cursor = database.cursor(key(number), key(end), false)) {
            byte[] row = cursor.seek(key(reverse ? end : number), reverse);
            for (int expected : reverse ? rows.descendingKeySet() : rows.keySet()) {
                assertThat(row).as("reverse: %s", reverse).isEqualTo(key(expected));
                assertThat(cursor.value()).isEqualTo(rows.get(expected));
                row = cursor.step(reverse);
            }
            assertThat(row).isNull();
        }
        return true;
    }
}
