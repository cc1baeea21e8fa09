package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.OwnershipCommand.CopyPart;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Copies one slot from a source shard to a target shard while the source shard changes the slot. */
class ChunkCopyTest {

    private static final CommandResult DONE = new CommandResult.Done();
    private static final int SLOT = KeySlot.of(key(0));
    private static final int PART_BYTES = 1_000;
    /** A key in a slot that the target shard owns. */
    private static final byte[] TARGET_KEY = "b".getBytes(US_ASCII);

    private final ShardStateMachine source = machine(1, SLOT, KeySlot.COUNT - 1);
    private ShardStateMachine target = machine(0, 0, SLOT - 1);
    private long attempts;

    @AfterEach
    void close() {
        source.close();
        target.close();
    }

    private static ShardStateMachine machine(int shard, int first, int last) {
        return ShardStateMachine.create(
                shard, 1, SlotRanges.of(first, last), StorageKind.OFF_HEAP, StorageOptions.DEFAULTS);
    }

    private static byte[] key(int number) {
        return ("{a}" + (100_000 + number)).getBytes(US_ASCII);
    }

    private static CommandResult apply(ShardStateMachine machine, Command command) {
        return machine.apply(machine.appliedIndex() + 1, CommandCodec.encode(Envelope.of(command)));
    }

    private static void put(ShardStateMachine machine, byte[] key) {
        apply(machine, new Command.Put(key, new byte[20], Precondition.ALWAYS, ExpiryChange.NEVER, false));
    }

    private void fill(int keys) {
        for (int i = 0; i < keys; i++) {
            put(source, key(i));
        }
    }

    private void removeRange(int from, int to) {
        ShardStore store = source.store();
        store.beginWrite(SLOT);
        store.removeRange(SLOT, new KeyInterval(key(from), key(to)));
        store.endWrite(SLOT);
    }

    private ChunkCopy newCopy(long changesBytes) {
        CopyId id = new CopyId(1, 2, SLOT, SLOT, ++attempts);
        return new ChunkCopy(source, id, new ChunkCopy.Limits(PART_BYTES, PART_BYTES, changesBytes));
    }

    private ChunkCopy newCopy() {
        return newCopy(Long.MAX_VALUE);
    }

    private CopyPart send(ChunkCopy copy) {
        CopyPart part = copy.next();
        assertThat(ByteWriter.sizeOf(part)).isLessThan(2 * PART_BYTES);
        assertThat(apply(target, part)).isEqualTo(DONE);
        return part;
    }

    private void sendAllSlots(ChunkCopy copy) {
        while (!copy.hasReadAllSlots()) {
            send(copy);
        }
    }

    /**
     * Completes the move of the slot, and compares the two shards. Returns the number of data parts that were sent
     * while neither shard served the slot.
     */
    private int finish(ChunkCopy copy) {
        List<String> expected = entries(source);
        assertThat(apply(source, new OwnershipCommand.GiveSlots(1, 2, SLOT, SLOT, 0)))
                .isEqualTo(DONE);
        copy.finish();
        int parts = 1;
        while (!send(copy).isLast()) {
            parts++;
        }
        assertThat(target.ownership().slots().last()).isEqualTo(SLOT);
        assertThat(target.partialCopy()).isNull();
        assertThat(entries(target)).isEqualTo(expected);
        return parts;
    }

    private static List<String> entries(ShardStateMachine machine) {
        return ChunkReader.read(machine.store(), SLOT, SLOT).stream()
                .map(entry -> HexFormat.of().formatHex(ByteWriter.encode(entry)))
                .toList();
    }

    @Test
    void onlyTheLatestChangesAreSentWhileTheSlotIsStopped() {
        fill(5_000);
        ChunkCopy copy = newCopy();
        sendAllSlots(copy);
        put(source, key(1));
        put(source, key(9_000));
        apply(source, new Command.Delete(key(2), Precondition.ALWAYS, false));
        apply(source, new Command.Expire(key(3), new ExpiryChange.After(1_000), ExpiryRule.ALWAYS));
        removeRange(10, 4_000);
        put(source, key(20));
        assertThat(finish(copy)).isEqualTo(1);
    }

    @Test
    void aPartHasFewEntriesUnlessKeysChangeOrTheSlotIsStopped() {
        fill(5_000);
        CopyId id = new CopyId(1, 2, SLOT, SLOT, 1);
        ChunkCopy copy = new ChunkCopy(source, id, new ChunkCopy.Limits(1 << 20, PART_BYTES, Long.MAX_VALUE));
        assertThat(copy.next().data().entries().size()).isEqualTo(512);
        assertThat(copy.next().data().entries().size()).isEqualTo(512);

        int changed = 1_000;
        fill(changed);
        assertThat(copy.next().data().entries().size()).isEqualTo(512 + 2 * changed);
        assertThat(copy.backlogBytes()).isZero();

        apply(source, new OwnershipCommand.GiveSlots(1, 2, SLOT, SLOT, 0));
        copy.finish();
        assertThat(copy.next().isLast()).isTrue();
    }

    @Test
    void theCopyIsExactIfAnotherThreadReadsItDuringWrites() {
        fill(3_000);
        ChunkCopy copy = newCopy();
        CompletableFuture<?> copying = CompletableFuture.runAsync(() -> {
            for (int part = 0; part < 1_500; part++) {
                send(copy);
            }
        });
        Random random = new Random(1);
        for (int writes = 0; writes < 200_000 && !copying.isDone(); writes++) {
            int number = random.nextInt(300) * 10;
            switch (random.nextInt(20)) {
                case 0 -> removeRange(number, number + random.nextInt(30));
                case 1, 2 -> apply(source, new Command.Delete(key(number), Precondition.ALWAYS, false));
                default -> put(source, key(number));
            }
        }
        copying.join();
        finish(copy);
    }

    @Test
    void theTargetNeitherShowsNorClearsTheCopiedEntries() {
        fill(100);
        apply(source, new Command.Expire(key(3), new ExpiryChange.After(1_000), ExpiryRule.ALWAYS));
        put(target, TARGET_KEY);
        ChunkCopy copy = newCopy();
        sendAllSlots(copy);
        assertThat(target.query(new Query.Size(), 0)).isEqualTo(new QueryResult.Count(1));
        assertThat(target.query(new Query.Get(key(1)), 0)).isInstanceOf(QueryResult.WrongShard.class);
        assertThat(target.collectExpired(Long.MAX_VALUE, 10)).isEmpty();
        for (int seed = 0; seed < 20; seed++) {
            assertThat(((QueryResult.Keys) target.query(new Query.RandomKey(seed), 0)).keys())
                    .containsExactly(TARGET_KEY);
        }
        apply(target, new Command.Clear());
        assertThat(target.query(new Query.Size(), 0)).isEqualTo(new QueryResult.Count(0));
        finish(copy);
        apply(target, new Command.Clear());
        assertThat(entries(target)).isEmpty();
    }

    @Test
    void theCopyContinuesAfterTheTargetRestartsFromACheckpoint() throws IOException {
        fill(100);
        for (int i = 0; i < 1_000; i++) {
            apply(source, new Command.OpenSession("client"));
        }
        ChunkCopy copy = newCopy();
        sendAllSlots(copy);
        restartTarget();
        List<String> expected = entries(source);
        apply(source, new OwnershipCommand.GiveSlots(1, 2, SLOT, SLOT, 0));
        copy.finish();
        int restarts = 0;
        for (; !send(copy).isLast(); restarts++) {
            restartTarget();
        }
        assertThat(restarts).as("the sessions take several parts").isPositive();
        assertThat(entries(target)).isEqualTo(expected);
        assertThat(target.sessions().get().stream().map(MergeChunk.Session::id))
                .containsExactlyInAnyOrderElementsOf(source.sessions().get().stream()
                        .map(MergeChunk.Session::id)
                        .toList());
    }

    private void restartTarget() throws IOException {
        CheckpointDirectory directory = CheckpointFixture.open(new FaultyFiles());
        CheckpointManifest manifest;
        try (StateCapture capture = target.beginCapture()) {
            manifest = directory.write(capture, 1, CheckpointFixture.CONFIGURATION);
        }
        target.close();
        target = machine(0, 0, SLOT - 1);
        target.install(target.load(directory, manifest), Runnable::run);
    }

    @Test
    void aLaterAttemptDiscardsTheEntriesAndRejectsThePartsOfAnEarlierAttempt() {
        fill(100);
        ChunkCopy earlier = newCopy();
        CopyPart first = send(earlier);
        CopyPart second = earlier.next();
        earlier.close();
        removeRange(0, 50);
        ChunkCopy later = newCopy();
        send(later);
        assertThat(apply(target, first)).isInstanceOf(CommandResult.WrongShard.class);
        assertThat(apply(target, second)).isInstanceOf(CommandResult.WrongShard.class);
        assertThat(apply(target, new OwnershipCommand.DiscardCopy(earlier.id())))
                .isEqualTo(DONE);
        finish(later);
    }

    @Test
    void aPartIsRejectedAfterAGapOrADiscard() {
        fill(100);
        ChunkCopy copy = newCopy();
        send(copy);
        CopyPart second = copy.next();
        assertThat(apply(target, copy.next())).isInstanceOf(CommandResult.WrongShard.class);
        apply(target, new OwnershipCommand.DiscardCopy(copy.id()));
        assertThat(target.store().size()).isZero();
        assertThat(apply(target, second)).isInstanceOf(CommandResult.WrongShard.class);
    }

    @Test
    void aCopyThatHasDroppedChangesCannotBeCompleted() {
        ChunkCopy copy = newCopy(2_000);
        fill(10);
        assertThat(copy.isValid()).isTrue();
        fill(100);
        assertThat(copy.isValid()).isFalse();
        apply(source, new OwnershipCommand.GiveSlots(1, 2, SLOT, SLOT, 0));
        assertThatThrownBy(copy::finish).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void aPartWithDataOfAnotherSlotIsInvalid() {
        CopyId id = new CopyId(1, 2, SLOT, SLOT, 1);
        MergeChunk empty = new MergeChunk(0, 0, List.of(), List.of());
        CopyPart part = new CopyPart(id, 0, false, List.of(), List.of(TARGET_KEY), empty);
        assertThatThrownBy(() -> part.checkSlots(KeySlot::of))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("contains data of slot " + KeySlot.of(TARGET_KEY));
    }
}
