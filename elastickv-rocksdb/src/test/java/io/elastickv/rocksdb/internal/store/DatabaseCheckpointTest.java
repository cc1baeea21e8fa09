package io.elastickv.rocksdb.internal.store;

import static io.elastickv.rocksdb.internal.store.DiskFixture.SLOT;
import static io.elastickv.rocksdb.internal.store.DiskFixture.assertHolds;
import static io.elastickv.rocksdb.internal.store.DiskFixture.checkpoint;
import static io.elastickv.rocksdb.internal.store.DiskFixture.key;
import static io.elastickv.rocksdb.internal.store.DiskFixture.load;
import static io.elastickv.rocksdb.internal.store.DiskFixture.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.shard.ModelStorage;
import io.elastickv.embedded.internal.shard.ShardFixture;
import io.elastickv.embedded.internal.storage.CorruptStoreException;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.rocksdb.internal.db.Image;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class DatabaseCheckpointTest {

    private static final int KEYS = 200;

    enum Damage {
        FLIPPED_BIT,
        TRUNCATED,
        MISSING
    }

    @TempDir
    Path root;

    private DiskFixture disk;
    private RocksStore store;
    private CheckpointDirectory checkpoints;
    private CheckpointManifest newest;

    @BeforeEach
    void open() throws IOException {
        disk = new DiskFixture(root.resolve("disk"), 2 << 20);
        store = disk.newStore();
        checkpoints = openCheckpoints();
        put(store, 0, KEYS, 1);
    }

    @AfterEach
    void close() {
        store.close();
        disk.close();
    }

    @Test
    void aCheckpointExcludesLaterWritesEvenIfTheyAreFlushed() throws IOException {
        for (int version = 1; version <= 10; version++) {
            int next = version + 1;
            newest = checkpoint(store, checkpoints, version, () -> {
                put(store, 0, 1, next);
                store.contents.database().flushes().flush();
                put(store, 1, next * KEYS, next);
            });
            assertLoads(version * KEYS, version);
        }
    }

    @Test
    void aCheckpointAtTheSameIndexReplacesTheOldFiles() throws IOException {
        newest = checkpoint(store, checkpoints, 1, () -> {});
        List<Path> old = databaseFiles();

        newest = checkpoint(store, checkpoints, 1, () -> {});
        checkpoints.retain(2);

        assertThat(databaseFiles()).doesNotContainAnyElementsOf(old);
        assertThat(openCheckpoints().manifests())
                .extracting(CheckpointManifest::files)
                .containsExactly(newest.files());
        assertLoads(KEYS, 1);
    }

    @ParameterizedTest
    @EnumSource
    void aDamagedFileNeverYieldsWrongEntries(Damage damage) throws IOException {
        newest = checkpoint(store, checkpoints, 1, () -> {});
        store.close();
        Random random = new Random(1);
        try (ShardStore heap = ModelStorage.of(StorageKind.HEAP).newStore(ShardFixture.SMALL)) {
            assertThat(databaseFiles()).hasSize(4);
            for (Path file : databaseFiles()) {
                byte[] intact = Files.readAllBytes(file);
                for (int i = 0; i < (damage == Damage.MISSING ? 1 : 6); i++) {
                    // The end of a table file has indexes and padding, which a read of the entries may not need.
                    boolean table = Image.isTable(file.toString());
                    int at = random.nextInt(table ? KEYS * DiskFixture.VALUE_BYTES : intact.length);
                    byte[] bytes = intact.clone();
                    bytes[at] ^= (byte) (1 << random.nextInt(8));
                    Files.delete(file);
                    if (damage != Damage.MISSING) {
                        Files.write(file, damage == Damage.TRUNCATED ? Arrays.copyOf(intact, at) : bytes);
                    }

                    // A load on disk reads all blocks only after a read has found corruption.
                    assertThatThrownBy(() -> assertLoads(KEYS, 1), "%s at %d", file, at)
                            .isInstanceOfAny(CheckpointDamagedException.class, CorruptStoreException.class);
                    for (ShardStore like : List.of(store, heap)) {
                        assertThatThrownBy(() -> load(like, openCheckpoints(), newest), "%s at %d", file, at)
                                .isInstanceOf(CheckpointDamagedException.class);
                    }
                }
                Files.write(file, intact);
            }
        }
        assertLoads(KEYS, 1);
    }

    /** RocksDB alone would take the last record for an interrupted write, and open the state before the flush. */
    @Test
    void aWrongLengthInTheLastRecordOfTheManifestIsDetected() throws IOException {
        newest = checkpoint(store, checkpoints, 1, () -> {});
        Path manifest = databaseFiles().stream()
                .filter(file -> file.toString().contains("MANIFEST-"))
                .findFirst()
                .orElseThrow();
        ByteBuffer records = ByteBuffer.wrap(Files.readAllBytes(manifest)).order(ByteOrder.LITTLE_ENDIAN);
        int lengthAt = 0;
        // A record starts with a checksum (4 bytes), a length (2) and a type (1).
        for (int start = 0; start < records.limit(); start += 7 + records.getShort(lengthAt)) {
            lengthAt = start + 4;
        }
        Files.write(manifest, records.putShort(lengthAt, (short) 4_096).array());

        assertThatThrownBy(() -> load(store, checkpoints, newest)).isInstanceOf(CheckpointDamagedException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"keys", "range", "clear", "split"})
    void deletedDataFreesTheDisk(String deletion) throws IOException {
        put(store, 0, 2_000, 1);
        newest = checkpoint(store, checkpoints, 1, () -> {});
        assertThat(tableBytes()).isGreaterThan(2_000_000);

        switch (deletion) {
            case "keys" ->
                store.contents.update(
                        () -> IntStream.range(10, 2_000).forEach(number -> store.remove(SLOT, key(number))));
            case "range" -> store.contents.update(() -> store.removeRange(SLOT, new KeyInterval(key(10), null)));
            case "clear" -> store.clear();
            default -> store.split(SLOT).close();
        }

        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            store.compact();
            assertThat(tableBytes()).isLessThan(100_000);
            assertThat(store.disk().hasOutdatedCheckpoints()).isTrue();
        });
        newest = checkpoint(store, checkpoints, 2, () -> {});
        checkpoints.retain(1);
        assertThat(databaseFiles().stream()
                        .mapToLong(file -> file.toFile().length())
                        .sum())
                .isLessThan(200_000);
    }

    private long tableBytes() {
        return store.contents.database().tableFiles().values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    private void assertLoads(int keys, long version) throws IOException {
        try (ShardStore loaded = load(store, openCheckpoints(), newest)) {
            assertHolds(loaded, keys, version);
        }
    }

    private CheckpointDirectory openCheckpoints() throws IOException {
        return CheckpointDirectory.open(NodeFiles.system(), root.resolve("checkpoints"), 1);
    }

    private List<Path> databaseFiles() throws IOException {
        try (Stream<Path> files = Files.walk(root.resolve("checkpoints"))) {
            return files.filter(
                            file -> Files.isRegularFile(file) && file.toString().contains(".database"))
                    .sorted()
                    .toList();
        }
    }
}
