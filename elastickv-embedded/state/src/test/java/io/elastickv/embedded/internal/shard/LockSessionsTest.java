package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.lock.state.Leases;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests locks and ephemeral entries on the state machine. Each session uses ticket ID 1 unless a test says otherwise.
 */
final class LockSessionsTest {
    private static final byte[] NAME = "{a}".getBytes(UTF_8);
    private static final int SLOT = KeySlot.of(NAME);
    private static final int PERMITS = 2;
    private static final long LEASE_MILLIS = 10_000;
    private static final TransactionId ID = new TransactionId(1, 1, 0, Long.MAX_VALUE);
    private static final Command.Put PUT =
            new Command.Put(NAME, new byte[] {2}, Precondition.ALWAYS, ExpiryChange.NEVER, false);

    private final ShardStateMachine machine = newMachine();
    private long index;
    private long clockMillis = 1_000;
    private long nanos;

    @Test
    void aReleasedHolderOccupiesOnlyItsOwnPermitUntilItsTransactionFinishes() {
        long token = token(acquire(1, 1, true));
        apply(prepare(fenced(token)));
        apply(release(1));

        assertThat(isHeld(token)).isFalse();
        assertThat(token(acquire(2, 1, false))).isGreaterThan(token);
        assertThat(token(acquire(3, 1, true))).isEqualTo(Ticket.WAITING);
        assertThat(apply(renew(2))).isEqualTo(new CoordinationResult.Renewed(SLOT + 1, List.of()));
        apply(finish());
        assertThat(news(3)).singleElement().matches(this::isHeld);
    }

    @Test
    void aLeaseEndsByElapsedTimeEvenIfTheClockJumps() {
        long token = token(acquire(1, PERMITS, true));
        assertThat(dueAfter(0)).isEmpty();
        clockMillis += Duration.ofDays(1).toMillis();
        assertThat(dueAfter(LEASE_MILLIS - 1)).isEmpty();
        assertThat(token(acquire(3, 1, false))).isEqualTo(Ticket.ABSENT);
        assertThat(isHeld(token)).isTrue();

        dueAfter(1).forEach(this::apply);
        assertThat(isHeld(token)).isFalse();
    }

    @Test
    void aRenewalThatOvertakesTheExpiryKeepsTheLock() {
        long token = token(acquire(1, 1, true));
        dueAfter(0);
        List<CoordinationCommand> expiry = dueAfter(LEASE_MILLIS);
        assertThat(expiry).hasSize(1);
        apply(renew(1));
        expiry.forEach(this::apply);
        assertThat(isHeld(token)).isTrue();
    }

    @Test
    void neitherAMergeNorANewLeaderExtendsALease() {
        token(acquire(1, 1, true));
        assertThat(machine.system().leases.dueCommands(nanos, clockMillis, false))
                .isEmpty();
        apply(new OwnershipCommand.GiveSlots(1, 2, SLOT - 1, SLOT - 1, 1));
        assertThat(machine.ownership().epoch()).isEqualTo(2);
        assertThat(dueAfter(LEASE_MILLIS)).hasSize(1);
    }

    @Test
    void aReplicaThatStartsLongAfterALongLeaseHasEndedWaitsOnlyAMinute() {
        Ticket forAnHour = new Ticket(1, 1, PERMITS, Duration.ofHours(1).toMillis(), "n");
        token(new CoordinationCommand.Acquire(SLOT, 1, forAnHour, NAME, true, new byte[0]));
        clockMillis += Duration.ofHours(2).toMillis();
        assertThat(dueAfter(0)).isEmpty();
        assertThat(dueAfter(Duration.ofMinutes(1).toMillis())).hasSize(1);
    }

    @Test
    void aClockJumpRightAfterARenewalDoesNotEndTheLease() {
        token(acquire(1, PERMITS, true));
        dueAfter(0);
        apply(renew(1));
        clockMillis += Duration.ofMinutes(2).toMillis();
        assertThat(dueAfter(200)).isEmpty();
        assertThat(dueAfter(LEASE_MILLIS - 1)).isEmpty();
        assertThat(dueAfter(1)).hasSize(1);
    }

    @Test
    void aRenewalReportsAGrantThatWasForcedOpen() {
        token(acquire(1, 1, true));
        apply(new CoordinationCommand.ForceRelease(SLOT, NAME));
        assertThat(apply(renew(1)))
                .isEqualTo(new CoordinationResult.Renewed(SLOT + 1, List.of(new SlotNumber(SLOT, 1))));
        assertThat(machine.system().leases.needsChecks()).isFalse();
    }

    @Test
    void aRenewalReportsALostTicketEvenIfTheSessionHasReturnedToTheSlot() {
        token(acquire(1, 1, true));
        apply(endSession(1));
        token(new CoordinationCommand.Acquire(SLOT, 1, ticket(2, 1), NAME, true, new byte[0]));
        assertThat(apply(renew(1)))
                .isEqualTo(new CoordinationResult.Renewed(SLOT + 1, List.of(new SlotNumber(SLOT, 1))));
    }

    @Test
    void aSessionTicketFollowsAVersion2TicketThatExpires() {
        long old = token(new LeaseCommand(SLOT, NAME, LeaseCommand.Action.TRY, ticket(9, PERMITS)));
        assertThat(token(acquire(1, 1, true))).isEqualTo(Ticket.WAITING);
        assertThat(token(new LeaseCommand(SLOT, NAME, LeaseCommand.Action.QUEUE, ticket(8, 1))))
                .isEqualTo(Ticket.SESSION_REQUIRED);
        assertThat(dueAfter(0)).isEmpty();

        clockMillis += LEASE_MILLIS;
        dueAfter(0).forEach(this::apply);
        assertThat(news(1)).singleElement().matches(token -> token > old);
    }

    @Test
    void anEphemeralValueIsDeletedOnceNoTransactionLocksItsKey() {
        token(putEphemeral(1));
        apply(prepare(
                new Command.AtomicBatch(List.of(new Command.Requirement(NAME, Precondition.PRESENT)), List.of())));
        apply(endSession(1));
        assertThat(dueAfter(0)).isEmpty();
        assertThat(machine.store().get(SLOT, NAME)).isNotNull();

        apply(finish());
        dueAfter(0).forEach(this::apply);
        assertThat(machine.size()).isZero();
    }

    @Test
    void theEndOfASessionKeepsAValueThatWasWrittenLater() {
        token(putEphemeral(1));
        apply(PUT);
        apply(endSession(1));
        assertThat(machine.store().get(SLOT, NAME)).isNotNull();
    }

    @Test
    void aFullQueueRefusesFurtherTicketsAndLeavesNothingBehind() {
        for (int id = 1; id <= 65_536; id++) {
            apply(new CoordinationCommand.Acquire(SLOT, 1, ticket(id, 1), NAME, true, new byte[0]));
        }
        assertThat(token(acquire(2, 1, true))).isEqualTo(Ticket.QUEUE_FULL);
        apply(endSession(1));
        clockMillis += 1_000;
        apply(new Command.EvictExpired(machine.collectExpired(clockMillis, 10)));
        assertThat(machine.size()).isZero();
    }

    @Test
    void theListOfLocksContinuesAcrossPages() {
        for (int id = 1; id <= 4_500; id++) {
            apply(new CoordinationCommand.Acquire(
                    SLOT, 1, ticket(id, 1), ("{a}" + id).getBytes(UTF_8), true, new byte[0]));
        }
        clockMillis += 1_000;
        apply(new Command.EvictExpired(machine.collectExpired(clockMillis, 2_000)));
        List<String> names = new ArrayList<>();
        CoordinationAnswer.Locks page = new CoordinationAnswer.Locks(List.of(), SLOT, new byte[0]);
        while (page.nextSlot() == SLOT) {
            page = (CoordinationAnswer.Locks)
                    machine.query(new CoordinationQuery.Locks(SLOT, page.afterName()), clockMillis);
            page.locks().forEach(lock -> names.add(new String(lock.name(), UTF_8)));
        }
        assertThat(names).hasSize(4_500).doesNotHaveDuplicates();
    }

    @Test
    void theStoredEntriesHaveFixedFormats() {
        token(acquire(1, 1, true));
        assertThat(stored(ReservedKeys.SESSION)).containsExactly("0100000000000000018779904e01e807");
        assertThat(stored(ReservedKeys.TICKET))
                .containsExactly("01000000000000000100000000000000010102904e016e037b617d01c0843d0100");
    }

    /**
     * Applies the same random commands to two replicas, which must behave identically. One replica repeatedly rebuilds
     * its indexes from its stored entries, as after a restart. The test triggers each rebuild with a {@code RaiseEpoch}
     * command.
     */
    @Test
    void randomCommandsNeverOverbookALockAndDoNotDependOnRebuilds() {
        SplittableRandom random = new SplittableRandom(1);
        ShardStateMachine rebuilt = newMachine();
        for (int epoch = 1; epoch < 1_000; epoch++) {
            for (int i = 0; i < 5; i++) {
                clockMillis += random.nextInt(2_000);
                Command command = anyCommand(random);
                assertThat(apply(command)).isEqualTo(apply(rebuilt, command));
                assertThat(holders().stream()
                                .mapToInt(CoordinationAnswer.Holder::permits)
                                .sum())
                        .isLessThanOrEqualTo(PERMITS);
                assertThat(holders().stream().map(CoordinationAnswer.Holder::token))
                        .isSorted();
            }
            index++;
            apply(rebuilt, new OwnershipCommand.RaiseEpoch(epoch, epoch + 1));
            assertThat(entriesOf(rebuilt)).isEqualTo(entriesOf(machine));
        }
    }

    private Command anyCommand(SplittableRandom random) {
        int session = random.nextInt(1, 5);
        int permits = random.nextInt(1, PERMITS + 1);
        return switch (random.nextInt(16)) {
            case 0, 1, 2 -> acquire(session, permits, random.nextBoolean());
            case 3, 4, 5 -> release(session);
            case 6 -> renew(session);
            case 7 -> endSession(session);
            case 8 -> new CoordinationCommand.ForceRelease(SLOT, NAME);
            case 9 -> random.nextBoolean() ? putEphemeral(session) : PUT;
            case 10 -> random.nextInt(4) == 0 ? new Command.Clear() : new CoordinationCommand.Settle(SLOT);
            case 11 ->
                prepare(
                        holders().isEmpty()
                                ? new Command.AtomicBatch(List.of(), List.of(PUT))
                                : fenced(holders().get(0).token()));
            case 12 -> finish();
            default ->
                new LeaseCommand(
                        SLOT,
                        NAME,
                        List.of(LeaseCommand.Action.values()).get(random.nextInt(4)),
                        ticket(session, permits));
        };
    }

    private static ShardStateMachine newMachine() {
        SlotRanges slots = SlotRanges.of(List.of(new SlotRange(SLOT - 1, SLOT + 1)));
        return ShardStateMachine.create(0, 1, slots, StorageKind.HEAP, StorageOptions.DEFAULTS);
    }

    private CommandResult apply(ShardStateMachine to, Command command) {
        return to.apply(index, CommandCodec.encode(new Envelope(0, 0, 0, clockMillis, command)));
    }

    private CommandResult apply(Command command) {
        index++;
        return apply(machine, command);
    }

    private long token(Command command) {
        return ((CoordinationResult.Leased) apply(command)).token();
    }

    private List<CoordinationCommand> dueAfter(long millis) {
        nanos += millis * 1_000_000;
        return machine.system().leases.dueCommands(nanos, clockMillis, true);
    }

    private boolean isHeld(long token) {
        return ((CommandResult.BatchDone) apply(fenced(token))).applied();
    }

    private List<Long> news(long session) {
        return ((CoordinationAnswer.News)
                        machine.query(new CoordinationQuery.News(SLOT, session, 0, 0, 0), clockMillis))
                .tickets().stream().map(CoordinationAnswer.TicketState::token).toList();
    }

    private List<CoordinationAnswer.Holder> holders() {
        return ((CoordinationAnswer.Locks) machine.query(new CoordinationQuery.Locks(SLOT, new byte[0]), clockMillis))
                .locks().stream().flatMap(lock -> lock.holders().stream()).toList();
    }

    private List<String> stored(byte kind) {
        return ChunkReader.read(machine.store(), SLOT, SLOT).stream()
                .filter(entry -> ReservedKeys.kindOf(entry.key()) == kind)
                .map(entry -> HexFormat.of().formatHex(entry.value().value()))
                .toList();
    }

    private static List<String> entriesOf(ShardStateMachine of) {
        of.system().intents.flush();
        return ChunkReader.read(of.store(), SLOT, SLOT).stream()
                .map(entry -> HexFormat.of().formatHex(ByteWriter.encode(entry)))
                .toList();
    }

    private static Ticket ticket(long id, int permits) {
        return new Ticket(id, permits, PERMITS, LEASE_MILLIS, "n");
    }

    private static Command acquire(long session, int permits, boolean waits) {
        return new CoordinationCommand.Acquire(SLOT, session, ticket(1, permits), NAME, waits, new byte[0]);
    }

    private static Command putEphemeral(long session) {
        return new CoordinationCommand.PutEphemeral(SLOT, session, ticket(1, 0), NAME, new byte[] {1});
    }

    private static Command release(long session) {
        return new CoordinationCommand.Release(SLOT, session, 1);
    }

    private static Command renew(long session) {
        return new CoordinationCommand.Renew(SLOT, session, List.of(new SlotNumber(SLOT, 1)));
    }

    private static Command endSession(long session) {
        return new CoordinationCommand.EndSession(
                SLOT, session, List.of(new SlotNumber(SLOT, CoordinationCommand.EndSession.ANY_VERSION)));
    }

    private static Command.AtomicBatch fenced(long token) {
        return new Command.AtomicBatch(
                List.of(new Command.Requirement(Leases.keyOf(NAME), new Precondition.Held(token))), List.of());
    }

    private static Command prepare(Command.AtomicBatch batch) {
        return new TransactionCommand.PrepareSlots(ID, List.of(new TransactionCommand.Part(SLOT, batch)));
    }

    private static Command finish() {
        return new TransactionCommand.FinishSlots(ID, List.of(SLOT), true);
    }
}
