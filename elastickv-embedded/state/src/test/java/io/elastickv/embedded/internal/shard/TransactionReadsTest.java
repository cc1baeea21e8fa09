package io.elastickv.embedded.internal.shard;

import static io.elastickv.embedded.internal.shard.ShardFixture.b;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.Precondition.RangeUnchanged;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Found;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Verdict;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.command.query.TransactionQuery.Check;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how a replica answers the reads of transactions, and how a commit validates a range. */
final class TransactionReadsTest {
    private static final int SLOT = KeySlot.of(b("{a}"));
    private static final long NO_VERSION = TransactionQuery.Read.NO_VERSION;
    private static final KeyBounds RANGE = new KeyBounds(b("{a}1"), b("{a}5"));
    private static final TransactionId TRANSACTION_ID = new TransactionId(1, 1, 0, Long.MAX_VALUE);

    private final ShardFixture shard = new ShardFixture(StorageKind.HEAP);

    @AfterEach
    void closeShard() {
        shard.close();
    }

    private static Query query(List<byte[]> keys, RangeQuery.Page page, List<Check> checks, long changesAfter) {
        return new TransactionQuery.Read(0, KeySlot.COUNT - 1, keys, Integer.MAX_VALUE, page, checks, changesAfter, 0);
    }

    private Found read(String key) {
        return (Found) shard.query(query(List.of(b(key)), null, List.of(), NO_VERSION));
    }

    private List<Integer> changesAfter(long version) {
        return ((Found) shard.query(query(List.of(), null, List.of(), version))).changes();
    }

    private QueryResult check(String key, Precondition condition, long since) {
        Check check = new Check(new Command.Requirement(b(key), condition), since);
        return shard.query(query(List.of(), null, List.of(check), NO_VERSION));
    }

    private Verdict verdict(String key, Precondition condition, long since) {
        return ((Found) check(key, condition, since)).verdicts().get(0);
    }

    private RangeUnchanged readRange() {
        RangeQuery.Page page = new RangeQuery.Page(SLOT, RANGE, false, 1_000);
        Found found = (Found) shard.query(query(List.of(), page, List.of(), NO_VERSION));
        RangeUnchanged condition = RangeUnchanged.empty(RANGE);
        for (RangePage.Item item : found.page().items()) {
            condition = condition.with(
                    item.key(), item.value().version(), item.value().expiresAtMillis());
        }
        return condition;
    }

    private boolean commits(Precondition condition) {
        Command batch = new Command.AtomicBatch(List.of(new Command.Requirement(b("{a}"), condition)), List.of());
        return ((CommandResult.BatchDone) shard.apply(batch)).applied();
    }

    private void createAndDelete(String prefix, int count) {
        List<byte[]> keys =
                IntStream.range(0, count).mapToObj(i -> b(prefix + i)).toList();
        shard.apply(new Command.PutAll(keys, keys));
        shard.apply(new Command.DeleteAll(keys));
    }

    private void prepareWrite(String key) {
        Command.Step put = new Command.Put(b(key), b("v"), Precondition.ALWAYS, ExpiryChange.NEVER, false);
        shard.apply(
                new TransactionCommand.Prepare(TRANSACTION_ID, SLOT, new Command.AtomicBatch(List.of(), List.of(put))));
    }

    @Test
    void theJournalListsOnlyTheChangesAfterAVersion() {
        read("{a}1");
        shard.put("{a}1", "v");
        long version = shard.index;
        shard.put("{a}2", "v");
        shard.apply(new Command.Expire(b("{a}1"), new ExpiryChange.After(500), ExpiryRule.ALWAYS));
        assertThat(changesAfter(version))
                .containsExactlyInAnyOrder(Found.fingerprint(SLOT, b("{a}1")), Found.fingerprint(SLOT, b("{a}2")));
        version = shard.index;
        assertThat(changesAfter(version)).isEmpty();
        shard.apply(new RangeCommand.Delete(SLOT, RANGE));
        assertThat(changesAfter(version)).containsExactly(Found.wholeSlot(SLOT));
    }

    @Test
    void theJournalAdmitsThatItDoesNotReachBack() {
        shard.put("{a}1", "v");
        assertThat(changesAfter(0)).as("before the first read").isNull();
        long version = shard.index;
        createAndDelete("{b}", ChangeJournal.CAPACITY / 2);
        assertThat(changesAfter(version)).hasSize(ChangeJournal.CAPACITY);
        shard.put("{a}1", "v");
        assertThat(changesAfter(version)).as("after too many changes").isNull();
        version = shard.index;
        shard.apply(new Command.Clear());
        assertThat(changesAfter(version)).as("after a clear").isNull();
    }

    @Test
    void aPreparedWriteAppearsInTheJournalAndBlocksChecks() {
        long version = read("{a}2").version();
        RangeUnchanged range = readRange();
        prepareWrite("{a}2");
        assertThat(changesAfter(version)).contains(Found.fingerprint(SLOT, b("{a}2")));
        assertThat(check("{a}2", Precondition.ABSENT, version)).isInstanceOf(QueryResult.Blocked.class);
        assertThat(check("{a}", range, version)).isInstanceOf(QueryResult.Blocked.class);
    }

    @Test
    void deletesOfOtherKeysNeverHideThatAKeyStayedAbsent() {
        long version = read("{a}0").version();
        createAndDelete("{a}x", 10_000);
        for (int i = 0; i < 100; i++) {
            shard.put("{a}2", "v");
            shard.apply(new RangeCommand.Delete(SLOT, RANGE));
        }
        assertThat(verdict("{a}0", Precondition.ABSENT, version)).isEqualTo(Verdict.UNCHANGED);
        createAndDelete("{a}", 1);
        assertThat(verdict("{a}0", Precondition.ABSENT, version)).isEqualTo(Verdict.CHANGED);
        shard.apply(new Command.Clear());
        assertThat(verdict("{a}0", Precondition.ABSENT, version))
                .as("with a new journal")
                .isEqualTo(Verdict.EQUAL);
    }

    @Test
    void aKeyThatExpiredOrGotAnotherExpiryDoesNotCountAsOld() {
        shard.put("{a}1", "v", new ExpiryChange.After(500));
        shard.put("{a}2", "v");
        long version = read("{a}0").version();
        assertThat(read("{a}2").keys().get(0).unchangedSince()).isEqualTo(version);
        shard.nowMillis += 500;
        shard.apply(new Command.Expire(b("{a}2"), new ExpiryChange.After(500), ExpiryRule.ALWAYS));
        assertThat(read("{a}1").keys().get(0).unchangedSince()).isGreaterThan(version);
        assertThat(read("{a}2").keys().get(0).unchangedSince()).isGreaterThan(version);
    }

    @Test
    void aCheckOfARangeNoticesOnlyChangesInsideTheRange() {
        shard.put("{a}2", "v");
        RangeUnchanged range = readRange();
        long version = shard.index;
        createAndDelete("{b}", 5_000);
        createAndDelete("{a}5", 100);
        assertThat(verdict("{a}", range, version)).isEqualTo(Verdict.UNCHANGED);
        createAndDelete("{a}3", 1);
        assertThat(verdict("{a}", range, version)).isEqualTo(Verdict.EQUAL);
        createAndDelete("{a}5", 5_000);
        assertThat(verdict("{a}", range, version))
                .as("after the change is forgotten")
                .isEqualTo(Verdict.EQUAL);
        shard.put("{a}3", "v");
        assertThat(verdict("{a}", range, version)).isEqualTo(Verdict.CHANGED);
    }

    @Test
    void aCommitNoticesEveryKindOfChangeInARange() {
        IntStream.range(100, 300).forEach(i -> shard.put("{a}" + i, "v"));
        shard.put("{a}4", "v", new ExpiryChange.After(500));
        List<Runnable> changes = List.of(
                () -> shard.put("{a}3", "inserted"),
                () -> shard.put("{a}299", "replaced"),
                () -> shard.apply(new Command.DeleteAll(List.of(b("{a}100")))),
                () -> shard.apply(new Command.Expire(b("{a}200"), new ExpiryChange.After(900), ExpiryRule.ALWAYS)),
                () -> shard.nowMillis += 500);
        for (Runnable change : changes) {
            RangeUnchanged range = readRange();
            shard.put("{a}5", "outside");
            assertThat(commits(range)).isTrue();
            change.run();
            assertThat(commits(range)).isFalse();
        }
    }

    @Test
    void aShardThatLacksSomeOfTheSlotsSaysWhereItEnds() {
        try (ShardFixture half = new ShardFixture(StorageKind.HEAP, ShardFixture.SMALL, SlotRanges.of(0, 99))) {
            assertThat(half.query(query(List.of(), null, List.of(), 0))).isEqualTo(new TransactionAnswer.Divided(99));
        }
    }

    @Test
    void theMessagesKeepTheirBytes() {
        KeyBounds bounds = new KeyBounds(b("a"), b("b"));
        List<Check> checks = List.of(
                new Check(new Command.Requirement(b("a"), new RangeUnchanged(bounds, 2, 3, 4, 5)), 4),
                new Check(new Command.Requirement(b("a"), new Precondition.RangeLocked(bounds)), NO_VERSION));
        Query read = new TransactionQuery.Read(
                1, 2, List.of(b("k")), 9, new RangeQuery.Page(1, bounds, true, 3), checks, 6, 7);
        assertThat(HexFormat.of().formatHex(QueryCodec.encode(read)))
                .isEqualTo("0112" + "0102" + "01016b09" + "01" + "01" + "0161010162" + "010300" + "02"
                        + "016107" + "0161010162" + "020304" + "0000000000000005" + "08"
                        + "016108" + "0161010162" + "01" + "0c07");
        Found found = new Found(9, 10, List.of(), null, List.of(Verdict.EQUAL), List.of(Found.fingerprint(1, b("k"))));
        assertThat(HexFormat.of().formatHex(QueryCodec.encode(found)))
                .isEqualTo("0112090a00000101" + "0101" + "000293cf");
        assertThat(HexFormat.of().formatHex(QueryCodec.encode(new TransactionAnswer.Divided(5))))
                .isEqualTo("011305");
    }

    @Test
    void aBatchCanRequireThatNoWatchSelectsAKey() {
        shard.apply(new WatchCommand(SLOT, new KeySelector(b("{a}1"), false)));

        assertThat(List.of("{a}1x", "{a}2"))
                .map(key -> shard.apply(new Command.AtomicBatch(
                        List.of(new Command.Requirement(b(key), new Precondition.Unwatched())), List.of())))
                .map(result -> ((CommandResult.BatchDone) result).applied())
                .containsExactly(false, true);
    }
}
