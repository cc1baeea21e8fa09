package io.elastickv.rocksdb.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.ShardStoreContract;
import io.elastickv.embedded.internal.storage.checkpoint.CaptureFailedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the contract of {@link ShardStore} on RocksDB, with flushes and restarts between the operations. */
@Tag("slow")
class RocksStoreContractTest extends ShardStoreContract {

    private enum Situation {
        STALE_ROWS,
        FOREIGN_ROWS,
        HASH_ROWS,
        RESIDENT_KEYS
    }

    private final Set<Situation> restartedWith = EnumSet.noneOf(Situation.class);
    private DiskFixture disk;

    static IntStream seeds() {
        return IntStream.rangeClosed(1, Integer.getInteger("store.seeds", 1));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void everyReadAgreesWithTheModel(int seed, @TempDir Path directory) throws IOException {
        try (DiskFixture opened = new DiskFixture(directory, 8 << 20)) {
            disk = opened;
            compareWithModel(new RocksStore(disk.node, FIRST_SLOT, LAST_SLOT), seed);
        }
        assertThat(restartedWith).containsExactlyInAnyOrder(Situation.values());
    }

    @Override
    protected ShardStore afterOperation(ShardStore store, long index) throws IOException {
        RocksStore rocks = (RocksStore) store;
        if (index % 100 == 50) {
            rocks.contents.database().flushes().flush();
        }
        Set<Situation> situations = situationsOf(rocks.contents);
        if (store.isCapturing() || (index % 200 != 0 && restartedWith.containsAll(situations))) {
            return store;
        }
        CheckpointDirectory checkpoints = disk.newDirectory(1);
        CheckpointManifest manifest;
        try {
            manifest = DiskFixture.checkpoint(rocks, checkpoints, index, () -> {});
        } catch (CaptureFailedException e) {
            return store; // The upkeep has flushed its own writes at the same time.
        }
        restartedWith.addAll(situations);
        store.close();
        return DiskFixture.load(store, checkpoints, manifest);
    }

    private static Set<Situation> situationsOf(Contents contents) {
        Set<Situation> found = EnumSet.noneOf(Situation.class);
        if (contents.find(0, slot -> slot.staleKeys > 0) <= LAST_SLOT) {
            found.add(Situation.STALE_ROWS);
        }
        if (contents.find(0, slot -> slot.resident != null) <= LAST_SLOT) {
            found.add(Situation.RESIDENT_KEYS);
        }
        if (contents.find(0, slot -> slot.hasHashRows) <= LAST_SLOT) {
            found.add(Situation.HASH_ROWS);
        }
        if (contents.hasForeignRows) {
            found.add(Situation.FOREIGN_ROWS);
        }
        return found;
    }
}
