package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.lock.state.Leases;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

final class SystemStateTest {
    private static final byte[] KEY = "{a}".getBytes(UTF_8);
    private static final int SLOT = KeySlot.of(KEY);
    private static final TransactionId ID = new TransactionId(1, 1, 0, Long.MAX_VALUE);

    private final ShardStateMachine machine = newMachine();
    private long index;
    private long now = 1_000;

    private static ShardStateMachine newMachine() {
        return ShardStateMachine.create(
                0,
                1,
                SlotRanges.of(List.of(new SlotRange(SLOT - 1, SLOT + 1))),
                StorageKind.HEAP,
                StorageOptions.DEFAULTS);
    }

    private CommandResult apply(ShardStateMachine to, Command command) {
        return to.apply(index, CommandCodec.encode(new Envelope(0, 0, 0, now, command)));
    }

    private CommandResult apply(Command command) {
        index++;
        return apply(machine, command);
    }

    private static Command.Put put(byte[] key, int bytes, ExpiryChange expiry) {
        return new Command.Put(key, new byte[bytes], Precondition.ALWAYS, expiry, false);
    }

    private static LeaseCommand lease(LeaseCommand.Action action, long ticket) {
        return new LeaseCommand(SLOT, KEY, action, new Ticket(ticket, 1, 2, 10_000, "n"));
    }

    @Test
    void aKeptExpiryHoldsAlsoIfItComesBeforeTheFinish() {
        apply(put(KEY, 1, new ExpiryChange.After(10)));
        apply(new TransactionCommand.Prepare(
                ID, SLOT, new Command.AtomicBatch(List.of(), List.of(put(KEY, 2, ExpiryChange.KEEP)))));
        now += 20;
        apply(new TransactionCommand.Finish(ID, SLOT, true));
        assertThat(machine.query(new Query.Get(KEY), now)).isEqualTo(new QueryResult.Value(null));
    }

    @Test
    void aPreparedFenceKeepsOnlyItsOwnHolderInPlace() {
        long token = ((CoordinationResult.Leased) apply(lease(LeaseCommand.Action.TRY, 1))).token();
        apply(lease(LeaseCommand.Action.TRY, 2));
        apply(new TransactionCommand.Prepare(
                ID,
                SLOT,
                new Command.AtomicBatch(
                        List.of(new Command.Requirement(Leases.keyOf(KEY), new Precondition.Held(token))), List.of())));
        assertThat(apply(lease(LeaseCommand.Action.RELEASE, 2)))
                .isEqualTo(new CoordinationResult.Leased(Ticket.ABSENT));
        now += 60_000;
        assertThat(apply(lease(LeaseCommand.Action.TRY, 3))).isInstanceOf(CommandResult.Blocked.class);
    }

    @Test
    void removalsOfOtherKeysDoNotSpoilWhatWasSeenAbsent() {
        TransactionQuery.Observe look = new TransactionQuery.Observe(SLOT, List.of(KEY), false, false);
        TransactionAnswer.Observed first = (TransactionAnswer.Observed) machine.query(look, now);
        for (int i = 0; i < 2_000; i++) {
            byte[] other = ("{a}" + i).getBytes(UTF_8);
            apply(put(other, 1, ExpiryChange.NEVER));
            apply(new Command.DeleteAll(List.of(other)));
        }
        assertThat(((TransactionAnswer.Observed) machine.query(look, now)).keys())
                .isEqualTo(first.keys());
    }

    @Test
    void aWatchThatNobodyRenewsLeavesNothingBehind() {
        apply(new WatchCommand(SLOT, new KeySelector(KEY, true)));
        apply(put(KEY, 1, ExpiryChange.NEVER));
        assertThat(machine.size()).isEqualTo(3);
        now += Duration.ofMinutes(15).toMillis();
        apply(put(KEY, 1, ExpiryChange.NEVER));
        assertThat(machine.size()).isOne();
    }

    @Test
    void whoAsksForALargeAnswerGetsMoreChangesAtATime() {
        KeySelector keys = new KeySelector(KEY, true);
        apply(new WatchCommand(SLOT, keys));
        List<CursorRange> start = List.of(new CursorRange(SLOT, SLOT, ChangePosition.after(index)));
        for (int i = 0; i < 15; i++) {
            apply(put(KEY, 100_000, ExpiryChange.NEVER));
        }
        assertThat(changes(new SlotQuery.Changes(keys, start, false))).hasSize(3);
        assertThat(changes(new SlotQuery.Changes(keys, start, true))).hasSize(15);
    }

    private List<KeyChange> changes(SlotQuery.Changes query) {
        return ((SlotAnswer.Changes) machine.query(query, now)).parts().get(0).changes();
    }

    /**
     * Changing the shard's ownership epoch makes a replica rebuild its in-memory structures from the stored entries, as
     * a restart does.
     */
    @Test
    void aReplicaThatIsRebuiltAgainAndAgainStaysLikeOneThatIsNot() {
        SplittableRandom random = new SplittableRandom(1);
        ShardStateMachine rebuilt = newMachine();
        for (int epoch = 1; epoch < 500; epoch++) {
            for (int i = 0; i < 10; i++) {
                now += random.nextInt(300) == 0 ? 800_000 : random.nextInt(500);
                Command command = anyCommand(random);
                assertThat(apply(command)).isEqualTo(apply(rebuilt, command));
            }
            index++;
            apply(rebuilt, new OwnershipCommand.RaiseEpoch(epoch, epoch + 1));
            assertThat(digest(rebuilt)).isEqualTo(digest(machine));
        }
    }

    private static Command anyCommand(SplittableRandom random) {
        byte[] key = ("{a}" + random.nextInt(8)).getBytes(UTF_8);
        TransactionId id = new TransactionId(Arrays.hashCode(key), 0, SLOT, Long.MAX_VALUE);
        Command.Put put = put(key, random.nextInt(40_000), new ExpiryChange.After(random.nextInt(1, 9_000)));
        return switch (random.nextInt(12)) {
            case 0 ->
                new WatchCommand(SLOT, random.nextBoolean() ? new KeySelector(key, true) : new KeySelector(KEY, false));
            case 1 -> lease(List.of(LeaseCommand.Action.values()).get(random.nextInt(4)), random.nextInt(1, 5));
            case 2 -> new TransactionCommand.Prepare(id, SLOT, new Command.AtomicBatch(List.of(), List.of(put)));
            case 3, 4, 5 -> new TransactionCommand.Finish(id, SLOT, random.nextBoolean());
            case 6 -> random.nextInt(20) == 0 ? new Command.Clear() : new Command.EvictExpired(List.of(key));
            case 7 ->
                random.nextBoolean()
                        ? new TransactionCommand.Forget(id)
                        : new TransactionCommand.Commit(
                                id, List.of(), new Command.AtomicBatch(List.of(), List.of(put)));
            default -> put;
        };
    }

    private static long digest(ShardStateMachine of) {
        of.system().intents.flush();
        CRC32C sum = new CRC32C();
        ChunkReader.read(of.store(), SLOT - 1, SLOT + 1).forEach(entry -> sum.update(ByteWriter.encode(entry)));
        return sum.getValue();
    }
}
