package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.call.SlotBatch;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand.CommitSlots;
import io.elastickv.embedded.internal.command.TransactionCommand.FinishSlots;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.TransactionCommand.PrepareSlots;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the limits of a node treat the commands of transactions. */
final class TransactionLimitsTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final int SLOT = KeySlot.of(KEY);
    private static final TransactionId ID = new TransactionId(1, 0, SLOT, Long.MAX_VALUE);
    private static final List<Part> PUT = parts(Batch.builder().put(KEY, KEY));
    private static final List<Part> DELETE = parts(Batch.builder().delete(KEY));
    private static final Command FINISH = new FinishSlots(ID, List.of(SLOT), true);

    private static List<Part> parts(Batch.Builder batch) {
        return List.of(new Part(SLOT, SlotBatch.of(batch.build()).command()));
    }

    private static ShardOperation.Write write(Command command) {
        return new ShardOperation.Write(SLOT, command, 0, 0, new Told<>());
    }

    @Test
    void aFullSessionStillNumbersTheCommandsThatReleaseLocks() {
        SessionWindow window = new SessionWindow();
        window.opened(new CommandResult.SessionOpened(1, 1));
        Command increment = new Command.Increment(KEY.toByteArray(), 1);
        IntStream.range(0, 20_000).forEach(i -> window.enter(write(increment)));

        assertThat(window.enter(write(new PrepareSlots(ID, PUT)))).isFalse();
        assertThat(window.enter(write(new CommitSlots(ID, List.of(), PUT)))).isFalse();
        assertThat(window.enter(write(new CommitSlots(ID, List.of(0), PUT)))).isTrue();
        assertThat(window.enter(write(FINISH))).isTrue();
    }

    @Test
    void aLargePrepareWaitsForOtherLargeWritesButAFinishDoesNot(@TempDir Path directory) {
        try (StoreFixture node = new StoreFixture(directory).open()) {
            Admission admission = node.router.admission();
            ShardOperation.Write other = write(FINISH);
            other.reservedBytes = Integer.MAX_VALUE;
            assertThat(admission.maySend(other)).isTrue();
            Command large = new PrepareSlots(ID, parts(Batch.builder().put(KEY, Bytes.copyOf(new byte[1 << 20]))));

            CompletableFuture<?> prepare = node.store.write(SLOT, large, Router.ALWAYS_ADMITTED);
            node.store.write(SLOT, FINISH, Router.ALWAYS_ADMITTED).join();
            assertThat(prepare).isNotDone();
            admission.sent(other);
            prepare.join();
        }
    }

    @Test
    void aCommitTakesNoRoomWhileItWaitsForTheSecondClusterVersion(@TempDir Path directory) {
        try (StoreFixture node = new StoreFixture(directory)) {
            node.openWithOlderMembers();
            CompletableFuture<Runnable> reserved = node.store.reserve(100);
            assertThat(node.router.admission().operations()).isZero();

            node.router.activated(ClusterVersion.SECOND);
            reserved.join();
            assertThat(node.router.admission().operations()).isOne();
        }
    }

    @Test
    void aFullNodeRefusesOnlyTheCommandsThatStoreValues() {
        FullNodes full = new FullNodes();
        full.set("n1", true);
        ShardRoute shard = new ShardRoute(0, 1, List.of(new SlotRange(0, KeySlot.COUNT - 1)), List.of("n1"));

        assertThat(List.of(new PrepareSlots(ID, PUT), new CommitSlots(ID, List.of(), PUT)))
                .allMatch(command -> full.refusal(shard, command) != null);
        assertThat(List.of(new PrepareSlots(ID, DELETE), new CommitSlots(ID, List.of(0), DELETE), FINISH))
                .allMatch(command -> full.refusal(shard, command) == null);
    }
}
