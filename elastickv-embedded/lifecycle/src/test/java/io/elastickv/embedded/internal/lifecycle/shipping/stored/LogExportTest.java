package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.lifecycle.disposable.SavedStateReader;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.StateCapture;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Exports and restores logs that end in the middle of splits, merges and transactions. */
final class LogExportTest {
    private static final String CLUSTER = "ab".repeat(16);
    private static final int HALF = KeySlot.COUNT / 2;
    private static final int LAST = KeySlot.COUNT - 1;
    private static final long NOW = 1_000_000;

    // The prefixes of keys in the second, third and fourth quarter of the slots.
    private static final String LEFT = "{c}";
    private static final String MIDDLE = "{d}";
    private static final String RIGHT = "{a}";

    private final MemoryPlace place = new MemoryPlace();
    private final Map<Integer, ShardStateMachine> shards = new TreeMap<>();
    private final Map<String, String> expected = new TreeMap<>();
    private final SortedMap<Integer, Integer> snapshots = new TreeMap<>();
    private ShippedLogWriter writer;
    private ShippedLogWriter.BaseStart base;
    private long millis = NOW;
    private Retention retention = new Retention(0, 1, 0, false);

    @TempDir
    private Path directory;

    @BeforeEach
    void shipABaseAndASplit() throws IOException {
        shards.put(
                0, ShardStateMachine.create(0, 1, SlotRanges.of(0, LAST), StorageKind.HEAP, StorageOptions.DEFAULTS));
        shards.get(0).onSplit((parent, split, child) -> shards.put(child.shardId(), child));
        writer = ShippedLogWriter.open(place, Environment.SYSTEM, () -> {}, false);
        writer.restart(CLUSTER, Map.of(), false, millis);
        base = writer.beginBase(0);
        for (String key : List.of(LEFT, MIDDLE, RIGHT)) {
            put(0, key, "in the base");
        }
        publishWithSnapshotOf(0);
        ship(0, new OwnershipCommand.SplitShard(1, 2, HALF, 1, 2, new byte[0]));
    }

    @AfterEach
    void closeShards() {
        shards.values().forEach(ShardStateMachine::close);
    }

    @Test
    void descendantsAreReplayedFromTheirParentOrFromTheirOwnSnapshot() throws IOException {
        put(1, RIGHT, "in the child");
        ship(1, new OwnershipCommand.SplitShard(2, 3, slot(RIGHT), 2, 3, new byte[0]));
        put(2, RIGHT + 2, "in the grandchild");
        checkExport();

        publishWithSnapshotOf(2);
        put(2, RIGHT, "after the snapshot");
        checkExport();
    }

    @Test
    void everyStageOfAMergeHasEachKeyOnce() throws IOException {
        ship(1, new OwnershipCommand.GiveSlots(2, 3, HALF, slot(MIDDLE), 0));
        checkExport();
        absorb(1, 0);
        put(0, MIDDLE, "after the merge");
        checkExport();
        ship(1, new OwnershipCommand.DropSlots(3));
        ship(1, new OwnershipCommand.GiveSlots(3, 4, slot(MIDDLE) + 1, LAST, 0));
        checkExport();
        absorb(1, 0);
        checkExport();
    }

    @Test
    void aShardThatVanishedWithUnshippedEntriesDoesNotOutrankALaterMerge() throws IOException {
        ship(1, new OwnershipCommand.SplitShard(2, 3, slot(RIGHT), 2, 3, new byte[0]));
        apply(2, new OwnershipCommand.GiveSlots(3, 4, slot(RIGHT), LAST, 1));
        absorb(2, 1);
        put(1, RIGHT, "after the first merge");
        ship(1, new OwnershipCommand.GiveSlots(4, 5, HALF, LAST, 0));
        checkExport();

        try (ExportStorage storage = new ExportStorage();
                LogReplay replay =
                        new LogReplay(Environment.SYSTEM, Runnable::run, directory.resolve("replay"), storage)) {
            replay.load(writer.log(), writer.log().points().get(0));
            new Succession(replay, null).completeMerges();
            assertThat(replay.shards()).extracting(ShardStateMachine::shardId).containsExactly(0);
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "1, 2", "2, 0", "3, 2", "4, 0"})
    void shardsStayInTheLogUnlessTheirSlotsAreMoving(int mergeSteps, int loadedShards) throws IOException {
        ship(1, new OwnershipCommand.SplitShard(2, 3, slot(RIGHT), 2, 3, new byte[0]));
        put(2, RIGHT, "in the grandchild");
        for (int step = 0; step < mergeSteps; step++) {
            if (step == 0) {
                ship(1, new OwnershipCommand.GiveSlots(3, 4, HALF, slot(MIDDLE), 0));
            } else if (step == 2) {
                ship(1, new OwnershipCommand.DropSlots(4));
                ship(1, new OwnershipCommand.GiveSlots(4, 5, slot(MIDDLE) + 1, slot(RIGHT) - 1, 0));
            } else {
                absorb(1, 0);
            }
        }
        ClusterLayout layout = new ClusterLayout(List.of(new Member("n1", "127.0.0.1", 1, CLUSTER)), 1, 1);
        shipCatalogAndPositions(layout);

        try (ExportStorage storage = new ExportStorage();
                LogReplay replay = new LogReplay(Environment.SYSTEM, Runnable::run, directory.resolve("all"), storage);
                GroupReplay groups = download(writer.log().positions().keySet(), storage)) {
            Succession succession = new Succession(replay, writer);
            succession.loadSparingly(groups, storage);
            assertThat(replay.shards()).hasSize(loadedShards);
            CatalogState catalog = succession.prepare(layout, NOW);

            assertThat(writer.log().positions().headMap(Catalog.GROUP))
                    .containsOnlyKeys(catalog.shards().keySet());
            for (CatalogShard shard : catalog.shards().values()) {
                assertThat(writer.log().positions().get(shard.id()).marked()).isNotEqualTo(replay.has(shard.id()));
                checkAlone(shard, storage);
                checkAlone(shard, new FullDisk(storage));
            }
        }
    }

    private void shipCatalogAndPositions(ClusterLayout layout) throws IOException {
        shards.put(
                Catalog.GROUP,
                SplitOrigin.formed(layout, Catalog.placement(layout)).newMachine(StorageKind.HEAP));
        CatalogState.initial(layout)
                .records()
                .forEach((key, value) -> apply(
                        Catalog.GROUP,
                        new Command.Put(key.getBytes(UTF_8), value, Precondition.ALWAYS, ExpiryChange.NEVER, false)));
        publishWithSnapshotOf(Catalog.GROUP);
        // The split that would have created shard 9 has failed.
        Map<Integer, Position> positions = new TreeMap<>(Map.of(9, new Position(new EntryId(1, 1, 0), true, 0)));
        shards.forEach((id, shard) -> positions.put(id, new Position(new EntryId(shard.appliedIndex(), 1, 0), false)));
        writer.commit(++millis, positions, List.of());
    }

    private GroupReplay download(Set<Integer> groups, LogReplay.Host storage) throws IOException {
        ShippedLog log = ShippedLog.read(place);
        GroupReplay replay = new GroupReplay(
                Environment.SYSTEM,
                Runnable::run,
                Files.createTempDirectory(directory, "groups"),
                log,
                log.points().get(0),
                groups);
        replay.download(storage);
        return replay;
    }

    private record FullDisk(ExportStorage storage) implements LogReplay.Host {
        @Override
        public ShardStateMachine newMachine(int group) {
            return storage.newMachine(group);
        }

        @Override
        public void checkRoom(long entries, long bytes) {}

        @Override
        public boolean hasFileRoom(long bytes) {
            return false;
        }
    }

    private void checkAlone(CatalogShard shard, LogReplay.Host storage) throws IOException {
        try (GroupReplay replay = download(Set.of(shard.id()), storage);
                ShardStateMachine state = replay.build(shard.id(), storage)) {
            assertThat(state.ownership().epoch()).isEqualTo(shard.epoch());
            assertThat(state.ownership().slots().ranges()).containsExactly(shard.slots());
            assertThat(state.ownership().given()).isNull();
            expected.forEach((key, value) -> {
                if (shard.slots().contains(slot(key))) {
                    assertThat(state.store().get(slot(key), key.getBytes(UTF_8)).value())
                            .asString(UTF_8)
                            .isEqualTo(value);
                }
            });
        }
    }

    @Test
    void onlyCommittedTransactionsAndNoEphemeralValuesAreExportedEvenDuringAMerge() throws IOException {
        TransactionId committed = new TransactionId(NOW, 1, slot(LEFT), Long.MAX_VALUE);
        TransactionId undecided = new TransactionId(NOW + 1, 2, slot(LEFT), Long.MAX_VALUE);
        ship(1, new TransactionCommand.Prepare(committed, slot(RIGHT), batch(RIGHT + 1)));
        ship(1, new TransactionCommand.Prepare(undecided, slot(MIDDLE), batch(MIDDLE)));
        ship(0, new TransactionCommand.Commit(committed, List.of(slot(RIGHT)), batch(LEFT)));
        expected.putAll(Map.of(LEFT, "transferred", RIGHT + 1, "transferred"));
        byte[] ephemeral = (RIGHT + 2).getBytes(UTF_8);
        ship(
                1,
                new CoordinationCommand.PutEphemeral(
                        slot(RIGHT), 1, new Ticket(1, 1, 1, 60_000, "n1"), ephemeral, ephemeral));
        assertThat(shards.get(1).store().get(slot(RIGHT), ephemeral)).isNotNull();
        checkExport();

        ship(1, new OwnershipCommand.GiveSlots(2, 3, HALF, LAST, 0));
        checkExport();
    }

    @Test
    void anOlderStateLacksTheLaterWrites() throws IOException {
        Instant older = Instant.ofEpochMilli(millis);
        writer.retainIfDue(millis, new Retention(0, 2, 60_000, true));
        assertThat(SavedStateReader.list(place)).hasSize(1);
        ship(0, write(LEFT, "later"));

        assertThat(SavedStateReader.list(place))
                .extracting(SavedStateReader.Description::takenAt)
                .containsExactly(older, older.plusMillis(1));
        checkExport(place, older);
        assertThatThrownBy(() -> checkExport(place, Instant.ofEpochMilli(NOW - 1)))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void everyCutIsExportedAcrossBasesAndJoinedPeriods() throws IOException {
        writer.keepHistory();
        retention = new Retention(1, 1, 60_000, true);
        Map<Long, Map<String, String>> states = new TreeMap<>();
        for (int round = 0; round < 20; round++) {
            base = writer.beginBase(0);
            put(0, LEFT, "during base " + round);
            states.put(millis, Map.copyOf(expected));
            storeSnapshotOf(0);
            publishWithSnapshotOf(1);
            // Some batches begin in a segment that ends without a cut.
            put(1, RIGHT, String.valueOf(round % 10).repeat(round % 10 == 3 ? 1 << 20 : 1));
            states.put(millis, Map.copyOf(expected));
        }
        writer.sweep().run(() -> null);
        assertThat(writer.log().head.history.closed).hasSize(16);
        assertThat(SavedStateReader.spans(place)).containsExactly(new LogExport.Span(NOW + 3, millis));

        place.streams.remove(base.name() + "-1"); // The spare base stands in.
        for (Map.Entry<Long, Map<String, String>> state : states.entrySet()) {
            expected.putAll(state.getValue());
            checkExport(place, Instant.ofEpochMilli(state.getKey()));
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    void aClockThatWasBrieflyAheadHidesNoLaterWrite(boolean publishes, boolean restarts) throws IOException {
        writer.keepHistory();
        retention = new Retention(1, 1, 6_000_000, true);
        writer.commitClockJump(millis, millis += 600_000);
        if (restarts) {
            writer.restart(CLUSTER, Map.of(), true, millis);
        }
        put(0, LEFT, "while ahead");
        if (publishes) {
            base = writer.beginBase(0);
            storeSnapshotOf(0);
            publishWithSnapshotOf(1);
        }
        writer.commitClockJump(millis + 2_000, millis -= 598_000);
        put(0, LEFT, "after the correction");
        Instant beforeMistake = Instant.ofEpochMilli(millis + 3_000);
        millis += 5_000;
        ship(0, write(LEFT, "the mistake"));

        checkExport(place, beforeMistake);
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, true", "true, false"})
    void aClockThatWasBrieflyBehindAddsNoLaterWrite(boolean recordsStep, boolean recordsReturn) throws IOException {
        writer.keepHistory();
        retention = new Retention(1, 1, 6_000_000, true);
        Instant beforeMistake = Instant.ofEpochMilli(millis + 2_000);
        millis += 5_000;
        ship(0, write(LEFT, "the mistake"));
        millis -= 600_000;
        if (recordsStep) {
            writer.commitClockJump(millis + 600_000, millis);
        }
        ship(0, write(LEFT, "while behind"));
        base = writer.beginBase(0);
        storeSnapshotOf(0);
        publishWithSnapshotOf(1);
        if (recordsReturn) {
            writer.commitClockJump(millis, millis + 603_000);
        }
        millis += 603_000;
        ship(0, write(LEFT, "after the correction"));

        checkExport(place, beforeMistake);
    }

    @Test
    void aLostTailRecordFailsTheExportUnlessAnEarlierTimeIsGiven() throws IOException {
        Instant before = Instant.ofEpochMilli(millis);
        ship(0, write(LEFT, "lost"));
        place.records.remove("log-tail-1");
        assertThatThrownBy(this::checkExport).hasMessageContainingAll("log-tail-1", before.toString());
        checkExport(place, before);
    }

    @Test
    void batchesThatMoveFromTheTailToASegmentDuringTheReadAreExported() throws IOException {
        put(0, LEFT, "in the tail");
        checkExport(
                beforeFirst("log-tail-0", () -> {
                    writer.settle();
                    ship(0, new Command.AdvanceTime(NOW));
                    return null;
                }),
                null);
    }

    @Test
    void anExportStartsAgainIfItsBaseIsDeleted() throws IOException {
        checkExport(
                beforeFirst(base.name() + "-0", () -> {
                    base = writer.beginBase(0);
                    put(0, LEFT, "in the new base");
                    publishWithSnapshotOf(0);
                    publishWithSnapshotOf(1);
                    writer.sweep().run(() -> null);
                    return null;
                }),
                null);
    }

    @Test
    void aDamagedStreamFailsTheExportAndLeavesNoFile() throws IOException {
        writer.settle();
        Path empty = Files.createDirectory(directory.resolve("empty"));
        for (byte[] stream : place.streams.values()) {
            stream[stream.length - 1] ^= 1;
            assertThatThrownBy(() -> SavedStateReader.export(place, empty.resolve("file"), null))
                    .isInstanceOf(DamagedLogException.class);
            assertThat(empty).isEmptyDirectory();
            stream[stream.length - 1] ^= 1;
        }
    }

    @Test
    void theLogIsExportedDespiteADamagedClusterRecord() throws IOException {
        place.compareAndSet("cluster", null, "damaged");
        checkExport();
    }

    private MeetingStore beforeFirst(String name, Callable<?> action) {
        AtomicBoolean done = new AtomicBoolean();
        return place.through((method, accessed, call) -> {
            if (accessed.equals(name) && !done.getAndSet(true)) {
                action.call();
            }
            return call.call();
        });
    }

    private void checkExport() throws IOException {
        checkExport(
                place.through((method, name, call) -> {
                    assertThat(method).isIn("read", "readStream", "streams");
                    return call.call();
                }),
                null);
    }

    private void checkExport(MeetingStore source, @Nullable Instant time) throws IOException {
        Path file = directory.resolve("backup");
        BackupInfo info = SavedStateReader.export(source, file, time);
        List<Map.Entry<String, String>> found = new ArrayList<>();
        new BackupContents(NodeFiles.system(), file)
                .forEach(
                        (key, value, expiry) -> found.add(Map.entry(new String(key, UTF_8), new String(value, UTF_8))));
        assertThat(found).containsExactlyInAnyOrderElementsOf(expected.entrySet());
        assertThat(info.entries()).isEqualTo(expected.size());
        assertThat(info.clusterId()).isEqualTo(CLUSTER);
        Files.delete(file);
    }

    private static int slot(String key) {
        return KeySlot.of(key.getBytes(UTF_8));
    }

    private static Command.Put write(String key, String value) {
        return new Command.Put(
                key.getBytes(UTF_8), value.getBytes(UTF_8), Precondition.ALWAYS, ExpiryChange.NEVER, false);
    }

    private static Command.AtomicBatch batch(String key) {
        return new Command.AtomicBatch(List.of(), List.of(write(key, "transferred")));
    }

    private void put(int shard, String key, String value) throws IOException {
        ship(shard, write(key, value));
        expected.put(key, value);
    }

    private byte[] apply(int shard, Command command) {
        byte[] entry = CommandCodec.encode(new Envelope(0, 0, 0, NOW, command));
        ShardStateMachine machine = shards.get(shard);
        assertThat(machine.apply(machine.appliedIndex() + 1, entry)).isNotInstanceOf(CommandResult.WrongShard.class);
        return entry;
    }

    private void ship(int shard, Command command) throws IOException {
        byte[] entry = apply(shard, command);
        writer.add(ByteWriter.encode(LogItems.run(shard, shards.get(shard).appliedIndex(), List.of(entry))));
        writer.commit(++millis, Map.of(), List.of());
    }

    private void absorb(int source, int target) throws IOException {
        GivenSlots given = shards.get(source).ownership().given();
        ship(
                target,
                new OwnershipCommand.AbsorbSlots(
                        source,
                        given.epoch(),
                        given.slots().first(),
                        given.slots().last(),
                        shards.get(source).readGiven(given.epoch(), List.of())));
    }

    private void publishWithSnapshotOf(int shard) throws IOException {
        int bytes = storeSnapshotOf(shard);
        writer.publish(base, new TreeMap<>(snapshots), bytes, millis, retention);
    }

    private int storeSnapshotOf(int shard) throws IOException {
        Path files = Files.createTempDirectory(directory, "checkpoint");
        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        try (StateCapture state = shards.get(shard).beginCheckpoint()) {
            CheckpointManifest manifest =
                    CheckpointDirectory.open(NodeFiles.system(), files, shard).write(state, 1, new byte[0]);
            stream.write(ByteWriter.encode(
                    out -> out.putInt(manifest.encode().length).putRaw(manifest.encode())));
            for (CheckpointFile file : manifest.files()) {
                Files.copy(files.resolve(file.name()), stream);
            }
        }
        place.streams.put(RestorePoint.Base.streamName(base.name(), shard), stream.toByteArray());
        snapshots.put(shard, shard);
        return stream.size();
    }
}
