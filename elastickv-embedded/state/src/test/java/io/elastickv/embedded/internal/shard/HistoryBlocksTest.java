package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.BlockWatchCommand;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.LimitHistory;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.RestoreMarker;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.SlotAnswer.Changes;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.watch.state.Feeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that storing a watch's changes in blocks saves entries and changes nothing else (ADR 0030). */
@Tag("slow")
final class HistoryBlocksTest {
    private static final int SLOTS = 64;
    private static final KeySelector ALL = new KeySelector(new byte[0], false);
    private static final List<byte[]> KEYS = IntStream.range(0, 60_000)
            .mapToObj(i -> ("k" + i).getBytes(UTF_8))
            .filter(key -> KeySlot.of(key) < SLOTS)
            .toList();

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void replicasAnswerAlikeWhereverTheirBlocksEnd(long seed) throws IOException {
        List<String> expected = run(seed, Integer.MAX_VALUE, 0);

        assertThat(expected).anyMatch(line -> line.startsWith("TOO_OLD")).anyMatch(line -> line.startsWith("NEWS"));
        assertThat(run(seed, 0, 0)).as("with blocks").isEqualTo(expected);
        assertThat(run(seed, 0, 7)).as("with blocks and restarts").isEqualTo(expected);
        assertThat(run(seed, 100, 31)).as("with blocks after an upgrade").isEqualTo(expected);
    }

    /**
     * Applies a random log and returns the responses to random queries.
     *
     * @param upgradeStep the step from which the watch is registered with blocks
     * @param restartSteps the number of steps between two restarts from a checkpoint, or 0 for no restarts
     */
    private static List<String> run(long seed, int upgradeStep, int restartSteps) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        List<String> responses = new ArrayList<>();
        List<CursorRange> cursors = new ArrayList<>();
        try (Shards shards = new Shards()) {
            for (int step = 0; step < 250; step++) {
                for (Shard shard : shards.all) {
                    int slot = shard.slots().first();
                    shard.apply(step < upgradeStep ? new WatchCommand(slot, ALL) : new BlockWatchCommand(slot, ALL));
                }
                int slot = random.nextInt(SLOTS);
                CursorRange now = new CursorRange(slot, random.nextInt(slot, SLOTS), ChangePosition.NOW);
                shards.changes(ALL, now).parts().forEach(part -> cursors.add(part.next()));
                shards.writeRandomly(random);
                shards.reorganizeRandomly(random);
                for (Shard shard : shards.all) {
                    if (restartSteps > 0 && step % restartSteps == 0) {
                        shard.restart();
                    }
                    responses.add(shard.machine.system().feeds.usage().bytes() + " bytes");
                }
                int age = random.nextInt(Math.min(cursors.size(), 80));
                Changes changes = shards.changes(ALL, cursors.get(cursors.size() - 1 - age));
                responses.add(changes.status() + " "
                        + HexFormat.of().formatHex(ByteWriter.encode(changes)).hashCode());
            }
        }
        return responses;
    }

    @Test
    void manyChangesShareOneEntry() {
        try (Shards shards = new Shards()) {
            Shard shard = shards.all.get(0);
            shard.apply(new BlockWatchCommand(0, ALL));
            IntStream.range(0, 2_000).forEach(i -> shard.put(KEYS.get(0), new byte[100], ExpiryChange.NEVER));

            assertThat(shard.machine.size()).isLessThan(30);
            Feeds.Usage usage = shard.machine.system().feeds.usage();
            assertThat(usage.storedBytes())
                    .isCloseTo(shard.machine.store().dataBytes(), withinPercentage(5))
                    .isLessThan(usage.bytes() / 2);
        }
    }

    @Test
    void noChangeIsLostIfTooManyWatchesBufferChanges() throws IOException {
        try (Shards shards = new Shards()) {
            Shard shard = shards.all.get(0);
            KEYS.forEach(key -> shard.apply(new BlockWatchCommand(KeySlot.of(key), new KeySelector(key, true))));
            ChangePosition start = ChangePosition.after(shard.index);
            KEYS.forEach(key -> shard.put(key, key, ExpiryChange.NEVER));
            assertThat(shard.machine.size())
                    .as("registrations, values and blocks")
                    .isEqualTo(3L * KEYS.size() - 128);
            shard.restart();

            for (byte[] key : KEYS) {
                int slot = KeySlot.of(key);
                Changes changes = shards.changes(new KeySelector(key, true), new CursorRange(slot, slot, start));
                assertThat(changes.parts().get(0).changes()).hasSize(1);
            }
        }
    }

    @Test
    void aCheckpointReusesNoFileOfASnapshotThatWasReceivedButNotInstalled() throws IOException {
        byte[] low = KEYS.get(0);
        byte[] high = "foo".getBytes(UTF_8);
        CheckpointDirectory ofLeader = CheckpointFixture.open(new FaultyFiles());
        CheckpointDirectory ofFollower = CheckpointFixture.open(new FaultyFiles());
        try (Shards one = new Shards(KeySlot.COUNT);
                Shards other = new Shards(KeySlot.COUNT)) {
            Shard leader = one.all.get(0);
            Shard follower = other.all.get(0);
            for (Shard replica : List.of(leader, follower)) {
                replica.apply(new BlockWatchCommand(0, ALL));
                // The replicas end their first blocks at different changes.
                for (Shard flushing : List.of(leader, follower)) {
                    replica.put(low, low, ExpiryChange.NEVER);
                    if (replica.equals(flushing)) {
                        replica.machine.beginCapture().close();
                    }
                }
                replica.put(high, high, ExpiryChange.NEVER);
                // A checkpoint reuses an existing file if the file's key count and last change match the data in
                // memory. After the next command, both values are the same on the leader and the follower. Yet the data
                // differs, because the two replicas ended the first block of their watch history at different points.
                // The follower's checkpoint must therefore not reuse the file that it receives from the leader.
                replica.apply(new BlockWatchCommand(0, ALL));
            }
            CheckpointManifest snapshot =
                    CheckpointFixture.transfer(ofLeader, leader.writeCheckpoint(ofLeader), ofFollower, 4096);
            follower.machine.load(ofFollower, snapshot).close();
            follower.put(high, high, ExpiryChange.NEVER);
            follower.restart(ofFollower);

            Changes changes = other.changes(ALL, new CursorRange(0, KeySlot.COUNT - 1, ChangePosition.after(1)));
            assertThat(changes.parts().get(0).changes())
                    .map(change -> change.position().version())
                    .containsExactly(2L, 3L, 4L, 6L);
        }
    }

    @Test
    void aBufferSurvivesACheckpointDirectlyAfterTheGivenSlotsWereDropped() throws IOException {
        try (Shards shards = new Shards()) {
            Shard shard = shards.all.get(0);
            shard.apply(new BlockWatchCommand(0, ALL));
            shard.apply(new OwnershipCommand.GiveSlots(1, 2, 0, 9, 5));
            shard.put(KEYS.get(0), new byte[1], ExpiryChange.NEVER);
            shard.put(KEYS.get(0), new byte[2], ExpiryChange.NEVER);
            shard.apply(new OwnershipCommand.DropSlots(2));
            shard.restart();

            Changes changes = shards.changes(ALL, new CursorRange(10, SLOTS - 1, ChangePosition.after(1)));
            assertThat(changes.parts().get(0).changes()).hasSize(2);
        }
    }

    @Test
    void theEntriesKeepTheirBytes() {
        String registration = "=01" + "0000" + "003f02ffffffffffffffff7f" + "00000000000dbf89";
        String firstPosition = "0000000000000002" + "0000003a00000000";
        String secondPosition = "0000000000000003" + "0000003a00000000";
        String firstChange = "0480808080a007" + "00" + "046b313236" + "0107";
        String secondChange = "0680808080a007" + "00" + "046b313236" + "0108";

        assertThat(storedAfterTwoPuts(new WatchCommand(0, ALL)))
                .containsExactly(
                        registration,
                        firstPosition + "00000000000003ea" + "0000000f" + "=01" + firstChange,
                        secondPosition + "00000000000003eb" + "0000000f" + "=01" + secondChange);
        assertThat(storedAfterTwoPuts(new BlockWatchCommand(0, ALL)))
                .containsExactly(
                        registration + "01",
                        firstPosition + "00000000000003ea" + "0000011e" + secondPosition + "003a003a0002" + "=01" + "00"
                                + firstChange + "02" + secondChange);
    }

    /**
     * Registers a watch, performs two puts, and returns the system entries that the shard has stored for the watch.
     * Each entry is formatted as {@code name=value} in hexadecimal. The name omits the watch ID.
     */
    private static List<String> storedAfterTwoPuts(Command registration) {
        try (Shards shards = new Shards()) {
            Shard shard = shards.all.get(0);
            shard.apply(registration);
            shard.put(KEYS.get(0), new byte[] {7}, ExpiryChange.NEVER);
            shard.put(KEYS.get(0), new byte[] {8}, ExpiryChange.NEVER);
            shard.machine.beginCapture().close();
            List<String> stored = new ArrayList<>();
            for (MergeChunk.Entry entry : ChunkReader.read(shard.machine.store(), 0, SLOTS - 1)) {
                if (ReservedKeys.isSystem(entry.key())) {
                    int from = ReservedKeys.nameOf(entry.key()).position() + 2 * Long.BYTES;
                    stored.add(HexFormat.of().formatHex(entry.key(), from, entry.key().length - Integer.BYTES) + "="
                            + HexFormat.of().formatHex(entry.value().value()));
                }
            }
            return stored;
        }
    }

    private static ShardStateMachine emptyMachine(int slots) {
        return ShardStateMachine.create(1, 1, SlotRanges.of(0, slots - 1), StorageKind.HEAP, StorageOptions.DEFAULTS);
    }

    /** One or two shards that together own all slots of the test. */
    private static final class Shards implements AutoCloseable {
        final List<Shard> all = new ArrayList<>();
        long nowMillis = 1_000;
        long epoch = 1;

        Shards() {
            this(SLOTS);
        }

        Shards(int slots) {
            all.add(new Shard(this, emptyMachine(slots), 0));
        }

        Shard ownerOf(int slot) {
            return all.get(all.get(0).slots().contains(slot) ? 0 : 1);
        }

        Changes changes(KeySelector keys, CursorRange range) {
            return (Changes)
                    ownerOf(range.first()).machine.query(new SlotQuery.Changes(keys, List.of(range), false), nowMillis);
        }

        void writeRandomly(SplittableRandom random) {
            for (int i = random.nextInt(60); i > 0; i--) {
                byte[] key = KEYS.get(random.nextInt(KEYS.size()));
                byte[] value = new byte[random.nextInt(100) == 0 ? 40_000 : random.nextInt(200)];
                ownerOf(KeySlot.of(key))
                        .put(key, value, random.nextInt(5) == 0 ? new ExpiryChange.After(1) : ExpiryChange.NEVER);
            }
            // One eviction changes several slots, and not in the order of the slots.
            for (Shard shard : all) {
                shard.apply(new Command.EvictExpired(KEYS.stream()
                        .filter(key -> shard.slots().contains(KeySlot.of(key)))
                        .toList()));
            }
        }

        void reorganizeRandomly(SplittableRandom random) {
            Shard shard = all.get(random.nextInt(all.size()));
            int slot = shard.slots().first();
            switch (random.nextInt(12)) {
                case 0 ->
                    shard.apply(new LimitHistory(
                            slot, "a", List.of("a"), random.nextInt(20_000, 900_000), random.nextInt(100, 3_000)));
                case 1 -> shard.apply(new OwnershipCommand.RaiseEpoch(shard.epoch(), ++epoch));
                case 2 -> shard.apply(new RestoreMarker(slot, nowMillis + 5));
                case 3, 4, 5, 6 -> splitOrMerge(random);
                default -> {}
            }
        }

        private void splitOrMerge(SplittableRandom random) {
            Shard left = all.get(0);
            epoch++;
            if (all.size() == 1) {
                left.machine.onSplit((parent, split, child) -> all.add(new Shard(this, child, left.index)));
                left.apply(new OwnershipCommand.SplitShard(
                        left.epoch(), epoch, random.nextInt(1, SLOTS), 2, epoch, new byte[0]));
                return;
            }
            Shard right = all.get(1);
            int first = right.slots().first();
            int last = Math.min(SLOTS - 1, first + random.nextInt(8));
            right.apply(new OwnershipCommand.GiveSlots(right.epoch(), epoch, first, last, 1));
            MergeChunk chunk = right.machine.readGiven(epoch, List.of());
            assertThat(left.apply(new OwnershipCommand.AbsorbSlots(2, epoch, first, last, chunk)))
                    .isEqualTo(new CommandResult.Done());
            right.apply(new OwnershipCommand.DropSlots(epoch));
            if (last == SLOTS - 1) {
                all.remove(1).machine.close();
            }
        }

        @Override
        public void close() {
            all.forEach(shard -> shard.machine.close());
        }
    }

    private static final class Shard {
        final Shards shards;
        ShardStateMachine machine;
        long index;

        Shard(Shards shards, ShardStateMachine machine, long index) {
            this.shards = shards;
            this.machine = machine;
            this.index = index;
        }

        SlotRanges slots() {
            return machine.ownership().slots();
        }

        long epoch() {
            return machine.ownership().epoch();
        }

        CommandResult apply(Command command) {
            return machine.apply(++index, CommandCodec.encode(new Envelope(0, 0, 0, ++shards.nowMillis, command)));
        }

        void put(byte[] key, byte[] value, ExpiryChange expiry) {
            apply(new Command.Put(key, value, Precondition.ALWAYS, expiry, false));
        }

        CheckpointManifest writeCheckpoint(CheckpointDirectory directory) throws IOException {
            try (StateCapture capture = machine.beginCapture()) {
                return directory.write(capture, 1, CheckpointFixture.CONFIGURATION);
            }
        }

        void restart() throws IOException {
            restart(CheckpointFixture.open(new FaultyFiles()));
        }

        void restart(CheckpointDirectory directory) throws IOException {
            CheckpointManifest manifest = writeCheckpoint(directory);
            long storedBytes = machine.system().feeds.usage().storedBytes();
            machine.close();
            machine = emptyMachine(SLOTS);
            machine.install(machine.load(directory, manifest), Runnable::run);
            assertThat(machine.system().feeds.usage().storedBytes())
                    .as("recounted bytes")
                    .isEqualTo(storedBytes);
        }
    }
}
