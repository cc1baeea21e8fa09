package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.checkpoint;
import static io.elastickv.rocksdb.internal.store.DiskFixture.put;
import static io.elastickv.rocksdb.internal.store.DiskFixture.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExportSnapshotTest {

    private static final int KEYS = 1_000;

    @TempDir
    Path directory;

    @Test
    void theSnapshotOfABackupAllowsCheckpointsAndOutlivesItsStore() throws IOException {
        try (DiskFixture disk = new DiskFixture(directory, 16 << 20)) {
            RocksStore store = disk.newStore();
            put(store, 0, KEYS, 1);
            try (StoreCapture export = store.beginExport(new CaptureBound(0, 0))) {
                put(store, 0, KEYS, 2);
                checkpoint(store, disk.newDirectory(0), 1, () -> {});
                assertFirstVersion(export);

                store.close();
                export.parts().forEach(CheckpointSource.Part::rewind);
                assertFirstVersion(export);
            }
        }
    }

    private static void assertFirstVersion(StoreCapture export) throws IOException {
        List<byte[]> values = new ArrayList<>();
        for (CheckpointSource.Part part : export.parts()) {
            boolean more = true;
            while (more) {
                more = part.stepEntries((key, value, version, expiry) -> values.add(value));
            }
        }
        assertThat(values)
                .containsExactlyElementsOf(
                        IntStream.range(0, KEYS).mapToObj(i -> value(i, 1)).toList());
    }
}
