package io.elastickv.embedded.internal.shard;

import static io.elastickv.embedded.internal.servicestate.Liveness.Action.PROBE;
import static io.elastickv.embedded.internal.servicestate.Liveness.Action.RESOLVE;
import static io.elastickv.embedded.internal.servicestate.Liveness.Action.WAIT;
import static io.elastickv.embedded.internal.shard.ShardFixture.b;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.backup.MapExcerpt;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Command.AtomicBatch;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionCommand.CommitSlots;
import io.elastickv.embedded.internal.command.TransactionCommand.FinishSlots;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.TransactionCommand.PrepareSlots;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.Liveness;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the transaction commands of cluster version 3 on the state machine. */
final class CommitProtocolTest {
    // The slots of these keys are in ascending order.
    private static final String LOW = "{b}";
    private static final String MIDDLE = "{c}";
    private static final String HIGH = "{a}";
    private static final CommandResult PREPARED = new CommandResult.BatchDone(true, List.of());
    private static final CommandResult NOT_MET = new CommandResult.BatchDone(false, List.of());

    private final ShardFixture shard = new ShardFixture(StorageKind.HEAP);
    private final SplitWorld.Replicas replicas = new SplitWorld.Replicas(shard.machine, 1);
    private long epoch = 7;

    @AfterEach
    void close() {
        replicas.close();
    }

    @Test
    void aCommitWithinOneShardAppliesAllSlotsAndLeavesNoRecord() {
        CommandResult result = shard.apply(new CommitSlots(id(1), List.of(), List.of(write(LOW), write(HIGH))));

        assertThat(((CommandResult.BatchDone) result).results()).hasSize(1);
        assertThat(shard.get(LOW)).isEqualTo("new");
        assertThat(shard.get(HIGH)).isEqualTo("new");
        assertThat(entriesAndIntents()).isEqualTo(2);
    }

    @Test
    void aRequirementThatIsNotMetInAnySlotPreventsAllWritesAndIntents() {
        Part unmet = read(HIGH, Precondition.PRESENT);
        assertThat(shard.apply(new CommitSlots(id(1), List.of(), List.of(write(LOW), write(MIDDLE), unmet))))
                .isEqualTo(NOT_MET);
        assertThat(shard.apply(
                        new CommitSlots(id(1), List.of(), List.of(read(LOW, Precondition.PRESENT), write(HIGH)))))
                .isEqualTo(NOT_MET);
        assertThat(prepare(1, write(MIDDLE), unmet)).isEqualTo(NOT_MET);
        assertThat(entriesAndIntents()).isZero();
    }

    @Test
    void aLockInAnySlotBlocksTheWholePrepare() {
        prepare(1, write(HIGH));
        assertThat(prepare(2, write(MIDDLE), write(HIGH))).isInstanceOf(CommandResult.Blocked.class);
        assertThat(entriesAndIntents()).isOne();
    }

    @Test
    void anIntentIsStoredOnlyForACheckpointAndKeepsTheVersionOfItsPrepare() {
        prepare(1, write(HIGH));
        long versionOfPrepare = shard.index;
        shard.put(LOW, "later");
        assertThat(shard.machine.size()).isOne();

        shard.machine.beginCapture().close();
        byte[] key = ReservedKeys.system(ReservedKeys.INTENT, slot(HIGH), ByteWriter.encode(id(1)));
        assertThat(shard.machine.store().get(slot(HIGH), key).version()).isEqualTo(versionOfPrepare);

        finish(1, true, HIGH);
        assertThat(shard.machine.store().get(slot(HIGH), key)).isNull();
        assertThat(shard.get(HIGH)).isEqualTo("new");
    }

    @Test
    void theCopyForAConsistentScanOfAMapContainsTheIntents() {
        prepare(1, write(HIGH));

        MapExcerpt copy = (MapExcerpt)
                MapExcerpt.of(shard.machine, ReservedKeys.mapPrefix("accounts")).orElseThrow();

        assertThat(copy.entries())
                .singleElement()
                .matches(entry -> ReservedKeys.kindOf(entry.key()) == ReservedKeys.INTENT);
    }

    @Test
    void intentsFollowASplitAndCommandsForBothHalvesAreRegrouped() {
        prepare(1, write(MIDDLE), write(HIGH));
        ShardStateMachine child = splitAt(HIGH);
        long childIndex = shard.index;

        CommandResult regroup = new TransactionResult.Regroup(0, slot(HIGH) - 1);
        assertThat(finish(1, true, MIDDLE, HIGH)).isEqualTo(regroup);
        assertThat(prepare(2, write(LOW), write(HIGH))).isEqualTo(regroup);
        assertThat(shard.apply(new CommitSlots(id(2), List.of(), List.of(write(LOW), write(HIGH)))))
                .isEqualTo(regroup);
        assertThat(finish(1, true, HIGH, MIDDLE)).isInstanceOf(CommandResult.WrongShard.class);
        assertThat(shard.get(LOW)).isNull();
        assertThat(shard.query(get(MIDDLE))).isInstanceOf(QueryResult.Blocked.class);
        assertThat(child.query(get(HIGH), shard.nowMillis)).isInstanceOf(QueryResult.Blocked.class);

        finish(1, true, MIDDLE);
        Command finishHigh = new FinishSlots(id(1), List.of(slot(HIGH)), true);
        child.apply(childIndex + 1, CommandCodec.encode(new Envelope(0, 0, 0, shard.nowMillis, finishHigh)));
        assertThat(shard.get(MIDDLE)).isEqualTo("new");
        assertThat(valueOf(child.query(get(HIGH), shard.nowMillis)).value()).isEqualTo(b("new"));
        assertThat(shard.machine.size() + child.size()).isEqualTo(2);
    }

    @Test
    void aCommitThatIsRetriedAfterASplitReturnsItsFirstResult() {
        long session = ((CommandResult.SessionOpened) shard.apply(new Command.OpenSession("n"))).sessionId();
        Command commit = new CommitSlots(id(1), List.of(), List.of(write(LOW), write(HIGH)));
        CommandResult first = shard.apply(session, 1, 1, commit);
        splitAt(HIGH);
        assertThat(shard.apply(session, 1, 1, commit)).isEqualTo(first);
    }

    @Test
    void repeatedPreparesAndFinishesWriteOnce() {
        prepare(1, write(HIGH));
        assertThat(prepare(1, write(HIGH))).isEqualTo(PREPARED);
        finish(1, true, HIGH);
        shard.put(HIGH, "later");
        finish(1, true, HIGH);
        assertThat(shard.get(HIGH)).isEqualTo("later");
        assertThat(entriesAndIntents()).isOne();
    }

    @Test
    void anAbortedTransactionCannotCommitAndAHeartbeatDeletesACommitRecord() {
        shard.apply(new TransactionCommand.Resolve(id(1), true));
        assertThat(shard.apply(new CommitSlots(id(1), List.of(slot(HIGH)), List.of(write(LOW)))))
                .isEqualTo(new TransactionResult.Decided(false, true, shard.nowMillis));
        assertThat(shard.get(LOW)).isNull();

        shard.apply(new CommitSlots(id(2), List.of(slot(HIGH)), List.of(write(LOW))));
        shard.apply(new TransactionCommand.Heartbeat(0, List.of(id(2)), List.of(id(3))));
        assertThat(shard.apply(new TransactionCommand.Resolve(id(2), true)))
                .isEqualTo(new TransactionResult.Decided(true, false, shard.nowMillis));
        shard.apply(new TransactionCommand.Heartbeat(0, List.of(), List.of(id(2))));
        assertThat(shard.machine.system().decisions.unfinished()).isEmpty();
    }

    @Test
    void intentsOfBothVersionsBlockEachOtherAndAreFinishedByEitherCommand() {
        shard.apply(legacyPrepare(1, write(MIDDLE)));
        prepare(2, write(HIGH));
        rebuild();
        assertThat(prepare(3, write(MIDDLE))).isInstanceOf(CommandResult.Blocked.class);
        assertThat(shard.apply(legacyPrepare(3, write(HIGH)))).isInstanceOf(CommandResult.Blocked.class);

        finish(1, true, MIDDLE);
        shard.apply(new TransactionCommand.Finish(id(2), slot(HIGH), true));
        assertThat(shard.get(MIDDLE)).isEqualTo("new");
        assertThat(shard.get(HIGH)).isEqualTo("new");
    }

    @Test
    void readingAnExpiringKeyBlocksOnlyTheReadersThatFindItExpired() {
        shard.put(HIGH, "old", new ExpiryChange.At(2_000));
        Precondition seen = new Precondition.Unchanged(shard.index, 2_000);
        assertThat(prepare(1, read(HIGH, seen))).isEqualTo(PREPARED);
        assertThat(prepare(2, read(HIGH, Precondition.PRESENT))).isEqualTo(PREPARED);
        assertThat(shard.get(HIGH)).isEqualTo("old");
        assertThat(shard.put(HIGH, "new")).isInstanceOf(CommandResult.Blocked.class);

        finish(1, true, HIGH);
        rebuild();
        assertThat(shard.machine.query(get(HIGH), 2_000)).isInstanceOf(QueryResult.Blocked.class);
        shard.apply(new Command.AdvanceTime(2_000));
        assertThat(shard.machine.query(get(HIGH), 1_500)).isInstanceOf(QueryResult.Blocked.class);
        assertThat(prepare(3, read(HIGH, Precondition.ABSENT))).isInstanceOf(CommandResult.Blocked.class);
        finish(2, true, HIGH);
        assertThat(shard.get(HIGH)).isNull();
    }

    @Test
    void aVersionTwoIntentStillLocksAnExpiringKeyExclusively() {
        shard.put(HIGH, "old", new ExpiryChange.At(2_000));
        shard.apply(legacyPrepare(1, read(HIGH, new Precondition.Unchanged(shard.index, 2_000))));
        rebuild();
        assertThat(shard.query(get(HIGH))).isInstanceOf(QueryResult.Blocked.class);
    }

    @Test
    void aRangeThatWasReadBlocksInsertsAndBlocksReadersOnceOneOfItsKeysExpires() {
        shard.put(HIGH + 2, "old", new ExpiryChange.At(2_000));
        Part range = read(
                HIGH,
                Precondition.RangeUnchanged.empty(new KeyBounds(b(HIGH + 1), b(HIGH + 5)))
                        .with(b(HIGH + 2), shard.index, 2_000));
        prepare(1, write(HIGH + 3));
        assertThat(prepare(2, range)).isInstanceOf(CommandResult.Blocked.class);
        finish(1, false, HIGH);

        assertThat(prepare(2, range)).isEqualTo(PREPARED);
        assertThat(prepare(3, range)).isEqualTo(PREPARED);
        rebuild();
        assertThat(shard.put(HIGH + 3, "new")).isInstanceOf(CommandResult.Blocked.class);
        assertThat(shard.put(HIGH, "new")).isInstanceOf(CommandResult.Written.class);
        assertThat(shard.get(HIGH + 2)).isEqualTo("old");
        assertThat(shard.machine.query(get(HIGH + 2), 2_000)).isInstanceOf(QueryResult.Blocked.class);
        finish(2, true, HIGH);
        finish(3, false, HIGH);
        assertThat(shard.put(HIGH + 3, "new")).isInstanceOf(CommandResult.Written.class);
    }

    @Test
    void anIntentThatIsFinishedLateHasTheOutcomeOfApplyingItsBatchDirectly() {
        SplittableRandom random = new SplittableRandom(37);
        List<byte[]> keys = List.of(b(HIGH), ReservedKeys.system((byte) 'r', slot(HIGH), b("result")));
        try (ShardFixture direct = new ShardFixture(StorageKind.HEAP)) {
            for (int round = 0; round < 1_000; round++) {
                AtomicBatch batch = new AtomicBatch(
                        List.of(),
                        Stream.generate(() -> anyStep(random, keys.get(random.nextInt(2))))
                                .limit(random.nextInt(1, 5))
                                .toList());
                direct.apply(batch);
                prepare(round, new Part(slot(HIGH), batch));
                shard.nowMillis += random.nextInt(30);
                direct.nowMillis = shard.nowMillis;
                shard.apply(new Command.EvictExpired(keys));
                finish(round, true, HIGH);
                for (byte[] key : keys) {
                    assertThat(liveEntry(shard, key)).as("round %d", round).isEqualTo(liveEntry(direct, key));
                }
            }
        }
    }

    @Test
    void aTransactionIsResolvedAfterTwoSecondsWithoutAHeartbeat() {
        prepare(1, write(HIGH));
        for (int i = 0; i < 10; i++) {
            assertThat(passes(6)).containsOnly(WAIT);
            heartbeat();
        }
        assertThat(passes(7)).containsOnlyOnce(PROBE).endsWith(PROBE);
        liveness().probeEnded(1_000_000);
        assertThat(passes(100)).containsOnlyOnce(RESOLVE).startsWith(RESOLVE);
        liveness().workEnded();
        assertThat(passes(1)).containsExactly(RESOLVE);
    }

    @Test
    void aLeaderThatIsNewOrWasPausedWaitsForAnotherHeartbeat() {
        prepare(1, write(HIGH));
        shard.nowMillis += 10_000;
        assertThat(passes(1)).containsExactly(WAIT);
        shard.nowMillis += 10_000;
        assertThat(passes(4)).containsExactly(WAIT, WAIT, WAIT, PROBE);
    }

    @Test
    void heartbeatsThatAreDelayedInAnOverloadedShardKeepATransactionAlive() {
        prepare(1, write(HIGH));
        assertThat(passes(20)).containsOnlyOnce(PROBE).doesNotContain(RESOLVE);
        heartbeat();
        liveness().probeEnded(1_000_000);

        assertThat(passes(11)).containsOnlyOnce(PROBE).doesNotContain(RESOLVE);
        liveness().probeEnded(1_000_000_000);
        assertThat(passes(16)).containsOnlyOnce(RESOLVE).endsWith(RESOLVE);
    }

    @Test
    void aTransactionThatBlocksOthersIsResolvedWithinTwoSecondsDespiteItsHeartbeats() {
        prepare(1, write(HIGH));
        List<Liveness.Action> actions = new ArrayList<>();
        for (int pass = 0; pass < 6; pass++) {
            heartbeat();
            shard.nowMillis += 250;
            actions.add(liveness().check(shard.nowMillis, shard.nowMillis * 1_000_000, true, true));
            if (actions.get(pass) == PROBE) {
                liveness().probeEnded(1_000_000);
            }
        }
        assertThat(actions).containsExactly(WAIT, WAIT, WAIT, WAIT, PROBE, RESOLVE);
    }

    private void heartbeat() {
        shard.apply(new TransactionCommand.Heartbeat(0, List.of(id(1)), List.of()));
    }

    /**
     * Checks the liveness of the only prepared transaction every 250 ms, as the resolver of abandoned transactions
     * does.
     */
    private List<Liveness.Action> passes(int count) {
        List<Liveness.Action> actions = new ArrayList<>();
        for (int pass = 0; pass < count; pass++) {
            shard.nowMillis += 250;
            actions.add(liveness().check(shard.nowMillis, shard.nowMillis * 1_000_000, false, true));
        }
        return actions;
    }

    private long entriesAndIntents() {
        shard.machine.system().flush();
        return shard.machine.size();
    }

    private Liveness liveness() {
        return shard.machine.system().intents.transactions.all().iterator().next().liveness;
    }

    private Command.Step anyStep(SplittableRandom random, byte[] key) {
        ExpiryChange expiry = List.of(
                        ExpiryChange.NEVER,
                        ExpiryChange.KEEP,
                        new ExpiryChange.After(random.nextInt(1, 60)),
                        new ExpiryChange.At(shard.nowMillis + random.nextInt(-10, 60)))
                .get(random.nextInt(4));
        return switch (random.nextInt(6)) {
            case 0 -> new Command.Delete(key, Precondition.ALWAYS, false);
            case 1, 2 ->
                new Command.Expire(key, expiry, List.of(ExpiryRule.values()).get(random.nextInt(5)));
            default -> new Command.Put(key, b("v" + random.nextInt()), Precondition.ALWAYS, expiry, false);
        };
    }

    private static List<Object> liveEntry(ShardFixture of, byte[] key) {
        StoredValue entry = of.machine.store().get(KeySlot.of(key), key);
        List<Object> fields = new ArrayList<>();
        if (entry != null && (entry.expiresAtMillis() == 0 || entry.expiresAtMillis() > of.nowMillis)) {
            fields.add(ByteBuffer.wrap(entry.value()));
            fields.add(entry.expiresAtMillis());
        }
        return fields;
    }

    /** Makes the shard rebuild its locks from the stored writes of prepared transactions, as a restart does. */
    private void rebuild() {
        shard.apply(new OwnershipCommand.RaiseEpoch(epoch, ++epoch));
    }

    private ShardStateMachine splitAt(String key) {
        shard.apply(new OwnershipCommand.SplitShard(epoch, ++epoch, slot(key), 2, epoch, new byte[] {1}));
        return replicas.machines.get(2);
    }

    private CommandResult prepare(long age, Part... parts) {
        return shard.apply(new PrepareSlots(id(age), List.of(parts)));
    }

    private static Command legacyPrepare(long age, Part part) {
        return new TransactionCommand.Prepare(id(age), part.slot(), part.batch());
    }

    private CommandResult finish(long age, boolean commit, String... keys) {
        return shard.apply(new FinishSlots(
                id(age), Stream.of(keys).map(CommitProtocolTest::slot).toList(), commit));
    }

    private static TransactionId id(long age) {
        return new TransactionId(age, 0, slot(LOW), Long.MAX_VALUE);
    }

    private static int slot(String key) {
        return KeySlot.of(b(key));
    }

    private static Part write(String key) {
        Command.Put put = new Command.Put(b(key), b("new"), Precondition.ALWAYS, ExpiryChange.NEVER, false);
        return new Part(slot(key), new AtomicBatch(List.of(), List.of(put)));
    }

    private static Part read(String key, Precondition condition) {
        return new Part(slot(key), new AtomicBatch(List.of(new Command.Requirement(b(key), condition)), List.of()));
    }

    private static Query get(String key) {
        return new Query.Get(b(key));
    }

    private static StoredValue valueOf(QueryResult result) {
        return ((QueryResult.Value) result).value();
    }
}
