package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.shard.ModelStorage;
import io.elastickv.embedded.internal.shard.ShardFixture;
import io.elastickv.embedded.internal.shard.ShardModelTest;
import io.elastickv.embedded.internal.shard.SplitModelTest;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the model tests of the state machine on RocksDB, beside a replica on the heap. */
@Tag("slow")
class RocksModelTest {

    private static final ModelStorage HEAP = ModelStorage.of(StorageKind.HEAP);

    @TempDir
    Path directory;

    static IntStream seeds() {
        return IntStream.rangeClosed(1, Integer.getInteger("split.seeds", 1));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void commandsAndQueriesAgreeWithTheModel(int seed) {
        try (DiskFixture disk = new DiskFixture(directory, 1 << 20)) {
            ShardModelTest.compareWithModel(
                    seed,
                    List.of(HEAP.newMachine(1, 1, ShardFixture.SMALL), disk.newMachine(1, 1, ShardFixture.SMALL)));
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void splitsMergesCheckpointsAndExportsAgreeWithTheModel(int seed) throws Exception {
        try (DiskFixture disk = new DiskFixture(directory, 16 << 20)) {
            SplitModelTest.compareWithModel(seed, disk, HEAP);
        }
    }
}
