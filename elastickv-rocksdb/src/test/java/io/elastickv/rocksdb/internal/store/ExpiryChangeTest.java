package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.SLOT;
import static io.elastickv.rocksdb.internal.store.DiskFixture.VALUE_BYTES;
import static io.elastickv.rocksdb.internal.store.DiskFixture.assertHolds;
import static io.elastickv.rocksdb.internal.store.DiskFixture.checkpoint;
import static io.elastickv.rocksdb.internal.store.DiskFixture.key;
import static io.elastickv.rocksdb.internal.store.DiskFixture.load;
import static io.elastickv.rocksdb.internal.store.DiskFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.shard.ModelStorage;
import io.elastickv.embedded.internal.shard.ShardFixture;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ExpiryChangeTest {
    /** The values are more than a snapshot reads in one step. */
    private static final int KEYS = 700;

    private DiskFixture disk;
    private RocksStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        disk = new DiskFixture(directory, 64 << 20);
        store = disk.newStore();
    }

    @AfterEach
    void close() {
        store.close();
        disk.close();
    }

    @Test
    void aNewExpiryTimeDoesNotRewriteTheValue() {
        assertThat(bytesWrittenByNewTimes()).isLessThan(KEYS * VALUE_BYTES / 5);
    }

    @Test
    void theFirstFormatKeepsTheTimeWithTheValue() throws IOException {
        disk.node.format.useSecondWhen(() -> false);
        assertThat(bytesWrittenByNewTimes()).isGreaterThan(KEYS * VALUE_BYTES);
        store = disk.restart(store);
        assertThat(disk.node.format.isSecond()).isFalse();
        assertTimes(store);
    }

    @Test
    void everyReaderSeesTheNewTimes() throws IOException {
        bytesWrittenByNewTimes();
        assertTimes(store);

        List<Long> captured = new ArrayList<>();
        try (StoreCapture capture = store.beginCapture(new CaptureBound(0, 0))) {
            CheckpointSource.Part part = capture.parts().get(0);
            for (boolean more = true; more; ) {
                more = part.stepEntries((key, value, version, expiry) -> captured.add(expiry));
            }
        }
        assertThat(captured).isEqualTo(LongStream.range(0, KEYS).boxed().toList());

        CheckpointDirectory directory = disk.newDirectory(1);
        CheckpointManifest manifest = checkpoint(store, directory, 1, () -> {});
        try (ShardStore heap = ModelStorage.of(StorageKind.HEAP).newStore(ShardFixture.SMALL)) {
            for (ShardStore like : List.of(store, heap)) {
                try (ShardStore loaded = load(like, directory, manifest)) {
                    assertTimes(loaded);
                }
            }
        }
    }

    /** Gives each key its number as the expiry time, so that the first key loses its time again. */
    private long bytesWrittenByNewTimes() {
        put(store, 0, KEYS, 1);
        long before = flushedBytes();
        for (int offset : new int[] {5_000, 0}) {
            store.contents.update(() ->
                    IntStream.range(0, KEYS).forEach(number -> store.setExpiry(SLOT, key(number), offset + number)));
        }
        return flushedBytes() - before;
    }

    private long flushedBytes() {
        return store.contents.database().flushes().image().join().files().values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    private static void assertTimes(ShardStore store) {
        assertHolds(store, KEYS, 1);
        for (int number = 0; number < KEYS; number++) {
            assertThat(store.get(SLOT, key(number)).expiresAtMillis()).isEqualTo(number);
        }
    }
}
