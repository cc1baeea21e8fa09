package io.elastickv.rocksdb.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.shard.ModelStorage;
import io.elastickv.embedded.internal.shard.ShardFixture;
import io.elastickv.embedded.internal.shard.StateCapture;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.StoreLoader;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSink;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.rocksdb.internal.db.Databases;
import io.elastickv.rocksdb.internal.db.NativeLibrary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** The databases of one node in a temporary directory, with helpers for entries and checkpoints. */
final class DiskFixture implements ModelStorage, AutoCloseable {

    static final int SLOT = KeySlot.of(key(0));
    static final SlotSpan SLOTS = new SlotSpan(SLOT - 1, SLOT + 1);
    static final int VALUE_BYTES = 1_000;

    final Databases node;

    DiskFixture(Path directory, long memoryBytes) {
        NativeLibrary.load();
        node = new Databases("test", directory, memoryBytes);
    }

    @Override
    public ShardStore newStore(StorageOptions options) {
        return new RocksStore(node, 0, KeySlot.COUNT - 1);
    }

    RocksStore newStore() {
        return new RocksStore(node, SLOTS.first(), SLOTS.last());
    }

    @Override
    public CheckpointDirectory newDirectory(int shard) throws IOException {
        return CheckpointDirectory.open(NodeFiles.system(), node.newPath(), shard);
    }

    /** Returns a key of {@link #SLOT}. The keys sort like their numbers. */
    static byte[] key(int number) {
        return ("{a}" + (1_000_000 + number)).getBytes(UTF_8);
    }

    /** Returns a value that cannot be compressed. */
    static byte[] value(int number, long version) {
        byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom((version << 32) + number).nextBytes(value);
        return value;
    }

    /** Writes the keys from {@code from} to {@code to}, exclusive. Waits for room as a replica does. */
    static void put(RocksStore store, int from, int to, long version) {
        IntStream.range(from, to).forEach(number -> {
            store.disk().whenWritable().join();
            store.contents.update(() -> store.put(SLOT, key(number), value(number, version), version, 0));
        });
    }

    /** Asserts that a store has exactly the first {@code count} keys, all in one version. */
    static void assertHolds(ShardStore store, int count, long version) {
        assertThat(store.size()).isEqualTo(count);
        assertThat(store.keys(SLOT, SLOT, Rows.NOTHING, Integer.MAX_VALUE)).hasSize(count);
        for (int number = 0; number < count; number++) {
            assertThat(store.get(SLOT, key(number)).value()).isEqualTo(value(number, version));
        }
    }

    /** Writes a checkpoint of a store, and runs {@code meanwhile} after the checkpoint has begun. */
    static CheckpointManifest checkpoint(
            RocksStore store, CheckpointDirectory directory, long index, Runnable meanwhile) throws IOException {
        try (ShardFixture empty = new ShardFixture(StorageKind.HEAP);
                StateCapture sessions = empty.machine.beginCapture();
                StoreCapture capture = store.beginCheckpoint(new CaptureBound(0, 0))) {
            List<CheckpointSource.Part> parts = new ArrayList<>(sessions.parts());
            parts.addAll(capture.parts());
            meanwhile.run();
            return directory.write(
                    new Captured(
                            index,
                            1,
                            List.of(store.contents.span()),
                            capture.logTimeMillis(),
                            capture.keys(),
                            parts,
                            null),
                    1,
                    new byte[1]);
        }
    }

    /** Closes a store, and opens it again from a checkpoint. */
    RocksStore restart(RocksStore store) throws IOException {
        CheckpointDirectory directory = newDirectory(1);
        CheckpointManifest manifest = checkpoint(store, directory, 1, () -> {});
        store.close();
        return (RocksStore) load(store, directory, manifest);
    }

    private record Captured(
            long index,
            long epoch,
            List<SlotSpan> slots,
            long logTimeMillis,
            long keys,
            List<CheckpointSource.Part> parts,
            String failure)
            implements CheckpointSource {}

    /** Loads a checkpoint into a new store of the same kind as {@code like}. */
    static ShardStore load(ShardStore like, CheckpointDirectory directory, CheckpointManifest manifest)
            throws IOException {
        SlotSpan slots = manifest.slots().get(0);
        try (StoreLoader loader = like.newLoader(slots.first(), slots.last())) {
            directory.read(manifest, new CheckpointSink() {
                @Override
                public void entry(CheckpointFile file, byte[] key, byte[] value, long version, long expiresAtMillis) {
                    throw new AssertionError("the checkpoint of a database has a bucket file");
                }

                @Override
                public void sessions(CheckpointFile file, CheckpointInput in) throws IOException {
                    while (in.hasMore()) {
                        in.getByte();
                    }
                }

                @Override
                public void database(CheckpointFile file, CheckpointInput in, Path attachment) throws IOException {
                    StoreLoader.FileLoader entries = loader.file(manifest, file);
                    entries.addDatabase(in, attachment);
                    entries.end(in);
                }
            });
            return loader.finish(manifest);
        }
    }

    @Override
    public void close() {
        node.close();
    }
}
