package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the history of a watch while one shard absorbs another chunk by chunk, and both shards receive writes. */
final class MergedHistoryTest {
    private static final int SLOTS = 256;
    private static final int BORDER = 56;
    private static final KeySelector ALL = new KeySelector(new byte[0], false);
    private static final List<byte[]> KEYS = IntStream.range(0, 30_000)
            .mapToObj(i -> ("k" + i).getBytes(UTF_8))
            .filter(key -> KeySlot.of(key) < SLOTS)
            .toList();

    private long nowMillis;

    @Test
    void noCursorMissesAChangeOrSeesOneTwice() {
        Shards shards = new Shards(false, 500);
        Watcher live = new Watcher(shards);
        Watcher away = new Watcher(shards);
        shards.merge(8, () -> live.read(1));

        for (Watcher watcher : List.of(live, away)) {
            watcher.read(Integer.MAX_VALUE);
            assertThat(watcher.seen).isEqualTo(shards.written);
        }
        assertThat(shards.parts()).as("one history for each log").isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(longs = {-1_000_000, 0, 1_000_000})
    void whoKeepsUpMissesNothingWhileOldChangesAreDropped(long leadOfRightLog) {
        Shards shards = new Shards(false, leadOfRightLog);
        Watcher live = new Watcher(shards);
        shards.merge(40_000, () -> live.read(Integer.MAX_VALUE));

        assertThat(live.seen).isEqualTo(shards.written);
        assertThat(shards.parts()).isBetween(3, 16);
    }

    @Test
    void historiesThatAreHandedOnStayLikeThoseThatAreReadFromTheEntries() {
        assertThat(digests(new Shards(false, 500))).isEqualTo(digests(new Shards(true, 500)));
    }

    private static List<Long> digests(Shards shards) {
        List<Long> digests = new ArrayList<>();
        shards.merge(10_000, () -> {
            CRC32C sum = new CRC32C();
            SlotRanges owned = shards.left.machine.ownership().slots();
            ChunkReader.read(shards.left.machine.store(), owned.first(), owned.last()).stream()
                    .map(ByteWriter::encode)
                    .sorted(Arrays::compare)
                    .forEach(sum::update);
            digests.add(sum.getValue());
        });
        return digests;
    }

    private final class Shard {
        final ShardStateMachine machine;
        long index;

        Shard(ShardStateMachine machine, long index) {
            this.machine = machine;
            this.index = index;
        }

        CommandResult apply(Command command) {
            return machine.apply(++index, CommandCodec.encode(new Envelope(0, 0, 0, ++nowMillis, command)));
        }

        long epoch() {
            return machine.ownership().epoch();
        }
    }

    private final class Shards {
        final Map<String, List<Long>> written = new HashMap<>();
        final Shard left = new Shard(
                ShardStateMachine.create(
                        0,
                        1,
                        SlotRanges.of(List.of(new SlotRange(0, SLOTS - 1))),
                        StorageKind.HEAP,
                        StorageOptions.DEFAULTS),
                0);
        final SplittableRandom random = new SplittableRandom(1);
        final boolean rebuilt;
        final Shard right;
        long writes;

        /**
         * Creates the two shards.
         *
         * @param rebuilt whether the shards rebuild their in-memory structures from the entries after each step
         */
        Shards(boolean rebuilt, long leadOfRightLog) {
            nowMillis = 1_000;
            this.rebuilt = rebuilt;
            List<ShardStateMachine> children = new ArrayList<>();
            left.machine.onSplit((parent, split, child) -> children.add(child));
            left.apply(new OwnershipCommand.SplitShard(1, 2, BORDER, 1, 2, new byte[0]));
            right = new Shard(children.get(0), left.index + Math.max(0, leadOfRightLog));
            left.index += Math.max(0, -leadOfRightLog);
            left.apply(new WatchCommand(0, ALL));
            right.apply(new WatchCommand(BORDER, ALL));
        }

        Shard ownerOf(int slot) {
            return left.machine.ownership().slots().contains(slot) ? left : right;
        }

        void merge(int valueBytes, Runnable afterEachPiece) {
            for (int first = BORDER; first < SLOTS; first += 2) {
                write(valueBytes);
                long epoch = Math.max(left.epoch(), right.epoch()) + 1;
                right.apply(new OwnershipCommand.GiveSlots(right.epoch(), epoch, first, first + 1, 0));
                MergeChunk piece = right.machine.readGiven(epoch, List.of());
                assertThat(left.apply(new OwnershipCommand.AbsorbSlots(1, epoch, first, first + 1, piece)))
                        .isEqualTo(new CommandResult.Done());
                right.apply(new OwnershipCommand.DropSlots(epoch));
                left.apply(new WatchCommand(0, ALL));
                for (Shard shard : List.of(left, right)) {
                    if (rebuilt) {
                        shard.apply(new OwnershipCommand.RaiseEpoch(shard.epoch(), shard.epoch() + 1));
                    } else {
                        shard.apply(new Command.AdvanceTime(0));
                    }
                }
                afterEachPiece.run();
            }
        }

        private void write(int valueBytes) {
            for (int i = 0; i < 6; i++) {
                byte[] key = KEYS.get(random.nextInt(KEYS.size()));
                byte[] value = ByteBuffer.allocate(valueBytes).putLong(++writes).array();
                ownerOf(KeySlot.of(key))
                        .apply(new Command.Put(key, value, Precondition.ALWAYS, ExpiryChange.NEVER, false));
                written.computeIfAbsent(new String(key, UTF_8), any -> new ArrayList<>())
                        .add(writes);
            }
        }

        SlotAnswer.Changes changes(CursorRange range) {
            SlotAnswer.Changes answer = (SlotAnswer.Changes)
                    ownerOf(range.first()).machine.query(new SlotQuery.Changes(ALL, List.of(range), true), nowMillis);
            assertThat(answer.parts()).as("%s for %s", answer.status(), range).isNotEmpty();
            return answer;
        }

        int parts() {
            return changes(new CursorRange(0, SLOTS - 1, ChangePosition.NOW))
                    .parts()
                    .size();
        }
    }

    /** A watcher that resumes after every single change, like a client that restarts from its cursor. */
    private static final class Watcher {
        final Map<String, List<Long>> seen = new HashMap<>();
        final ChangePosition[] positions = new ChangePosition[SLOTS];
        final Shards shards;

        Watcher(Shards shards) {
            this.shards = shards;
            Arrays.fill(positions, ChangePosition.NOW);
            read(Integer.MAX_VALUE);
        }

        void read(int mostOfEachRun) {
            for (int slot = 0, taken = 0; slot < SLOTS; ) {
                int last = slot;
                while (last + 1 < SLOTS && positions[last + 1].equals(positions[slot])) {
                    last++;
                }
                SlotAnswer.Changes.Part part = shards.changes(new CursorRange(slot, last, positions[slot]))
                        .parts()
                        .get(0);
                ChangePosition reached = part.next().position();
                if (!part.changes().isEmpty()) {
                    var change = part.changes().get(0);
                    seen.computeIfAbsent(new String(change.key(), UTF_8), any -> new ArrayList<>())
                            .add(ByteBuffer.wrap(change.value()).getLong());
                    reached = change.position();
                }
                Arrays.fill(positions, slot, part.next().last() + 1, reached);
                if (part.changes().isEmpty() || ++taken == mostOfEachRun) {
                    slot = part.next().last() + 1;
                    taken = 0;
                }
            }
        }
    }
}
