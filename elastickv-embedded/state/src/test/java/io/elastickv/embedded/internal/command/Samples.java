package io.elastickv.embedded.internal.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.RemovedRange;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.KeyLockQuery;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Fixed and random examples of each kind of command, result and query. */
final class Samples {

    static final TransactionId ID = new TransactionId(1, 2, 3, 4);
    static final Command.AtomicBatch FENCED = new Command.AtomicBatch(
            List.of(new Command.Requirement(b("q"), new Precondition.Held(7))), List.of(new Command.Get(b("k"))));
    static final CursorRange RANGE = new CursorRange(1, 300, new ChangePosition(5, 6));

    private Samples() {}

    static List<Command> onSlots() {
        return List.of(
                new TransactionCommand.Prepare(ID, 5, FENCED),
                new TransactionCommand.Commit(ID, List.of(5), FENCED),
                new TransactionCommand.Resolve(ID, true),
                new TransactionCommand.Finish(ID, 5, true),
                new TransactionCommand.Forget(ID),
                new LeaseCommand(5, b("l"), LeaseCommand.Action.RENEW, new Ticket(1, 2, 3, 4, "n")),
                new WatchCommand(5, new KeySelector(b("p"), false)),
                new LossMarker(1),
                new RestoreMarker(5, 1),
                new LimitHistory(5, "a", List.of("a", "b"), 300, 7));
    }

    static byte[] b(String text) {
        return text.getBytes(UTF_8);
    }

    static List<Precondition> preconditions() {
        return withServices(Precondition.class, corePreconditions());
    }

    private static List<Precondition> corePreconditions() {
        return List.of(
                Precondition.ALWAYS,
                Precondition.ABSENT,
                Precondition.PRESENT,
                new Precondition.VersionIs(300),
                new Precondition.VersionIs(-1),
                new Precondition.Unchanged(300, 0),
                new Precondition.Unchanged(1, Long.MAX_VALUE),
                new Precondition.ValueIs(b("w")),
                new Precondition.Held(7));
    }

    static List<ExpiryChange> expiries() {
        return List.of(
                ExpiryChange.NEVER,
                ExpiryChange.KEEP,
                new ExpiryChange.After(1_000),
                new ExpiryChange.After(Long.MAX_VALUE),
                new ExpiryChange.At(-2),
                new ExpiryChange.At(Long.MAX_VALUE),
                new ExpiryChange.At(Long.MIN_VALUE));
    }

    static List<Command> commands() {
        return withServices(Command.class, coreCommands());
    }

    private static List<Command> coreCommands() {
        List<Command> commands = new ArrayList<>(onSlots());
        for (Precondition condition : corePreconditions()) {
            commands.add(new Command.Put(b("k"), b("v"), condition, ExpiryChange.NEVER, false));
            commands.add(new Command.Delete(b("k"), condition, true));
        }
        for (ExpiryChange expiry : expiries()) {
            commands.add(new Command.Put(b("k"), b(""), Precondition.ALWAYS, expiry, true));
            for (ExpiryRule rule : ExpiryRule.values()) {
                commands.add(new Command.Expire(b("k"), expiry, rule));
            }
        }
        for (long delta : new long[] {0, 1, -1, 63, 64, -64, -65, Long.MAX_VALUE, Long.MIN_VALUE}) {
            commands.add(new Command.Increment(b("k"), delta));
            commands.add(new Command.IncrementOrCreate(b("k"), delta, new ExpiryChange.After(5)));
            commands.add(new Command.AdvanceTime(delta));
        }
        commands.add(new Command.PutAll(List.of(b("a"), b("b")), List.of(b("1"), b(""))));
        commands.add(new Command.PutAll(List.of(), List.of()));
        commands.add(new Command.DeleteAll(List.of(b("a"), b("bb"))));
        commands.add(new Command.AtomicBatch(
                List.of(new Command.Requirement(b("a"), Precondition.ABSENT)),
                List.of(
                        new Command.Get(b("a")),
                        new Command.Put(b("a"), b("1"), Precondition.PRESENT, ExpiryChange.KEEP, true),
                        new Command.Delete(b("b"), Precondition.ALWAYS, false),
                        new Command.IncrementOrCreate(b("b"), -3, ExpiryChange.KEEP),
                        new Patch(b("d"), new Precondition.Unchanged(3, 0), 100, b("x"), 200, ExpiryChange.KEEP),
                        new Command.Expire(b("c"), new ExpiryChange.After(5), ExpiryRule.IF_ANY))));
        commands.add(new Command.AtomicBatch(List.of(), List.of()));
        commands.add(new DeleteUnchanged(300, List.of(b("a"), b("bb")), List.of(1L, Long.MAX_VALUE)));
        commands.add(new Command.Clear());
        commands.add(new Command.ClearAround(16383));
        commands.addAll(rangeCommands());
        commands.add(new Command.OpenSession("node-ä"));
        commands.add(new Command.EvictExpired(List.of(b("a"), b("bb"))));
        commands.add(new OwnershipCommand.SplitShard(3, 4, 8192, 300, 1, b("who")));
        commands.add(new OwnershipCommand.GiveSlots(3, 5, 8192, 16383, 300));
        commands.add(new OwnershipCommand.AbsorbSlots(300, 5, 8192, 16383, piece()));
        commands.add(new OwnershipCommand.AbsorbSlots(0, 1, 0, 0, new MergeChunk(0, 0, List.of(), List.of())));
        commands.add(new OwnershipCommand.AbsorbPart(
                1L << 40, 0, false, new OwnershipCommand.AbsorbSlots(300, 5, 8192, 16383, piece())));
        commands.add(copyPart());
        commands.add(new OwnershipCommand.DiscardCopy(copyPart().id()));
        commands.add(new OwnershipCommand.DropSlots(5));
        commands.add(new OwnershipCommand.RaiseEpoch(3, 5));
        commands.add(new Command.LimitSessions(300, 1_000, 1, 0, 1L << 33));
        commands.add(new OwnershipCommand.SplitShard(0, Long.MAX_VALUE, 1, 0, -1, new byte[0]));
        byte[] longKey = new byte[CommandLimits.MAX_KEY_BYTES];
        Arrays.fill(longKey, (byte) 3);
        commands.add(new Command.Put(longKey, new byte[200_000], Precondition.ALWAYS, ExpiryChange.NEVER, false));
        return commands;
    }

    static OwnershipCommand.CopyPart copyPart() {
        return new OwnershipCommand.CopyPart(
                new CopyId(300, 5, 1, 16383, 7),
                2,
                true,
                List.of(new RemovedRange(1, b("a"), b("b")), new RemovedRange(2, new byte[0], null)),
                List.of(b("c")),
                piece());
    }

    static MergeChunk piece() {
        return new MergeChunk(
                7,
                300,
                List.of(new MergeChunk.Entry(b("k"), new StoredValue(b("v"), 9, 0))),
                List.of(new MergeChunk.Session(
                        11,
                        6,
                        2,
                        List.of(
                                new MergeChunk.Result(2, new CommandResult.Done()),
                                new MergeChunk.Result(4, new CommandResult.Incremented(1))))));
    }

    static List<CommandResult> results() {
        return withServices(CommandResult.class, coreResults());
    }

    private static List<CommandResult> coreResults() {
        StoredValue value = new StoredValue(b("value"), 77, 123_456);
        return List.of(
                new CommandResult.Written(true, 5, null),
                new CommandResult.Written(false, 0, value),
                new CommandResult.Incremented(-3),
                new CommandResult.Incremented(Long.MIN_VALUE),
                new CommandResult.NotAnInteger(),
                new CommandResult.Overflow(),
                new CommandResult.Expired(true),
                new CommandResult.Count(300),
                new CommandResult.BatchDone(
                        true,
                        List.of(
                                new CommandResult.Written(true, 1, null),
                                new CommandResult.Written(false, Long.MAX_VALUE, value))),
                new CommandResult.BatchDone(false, List.of()),
                new CommandResult.SessionOpened(9, 8),
                new CommandResult.SessionUnknown(),
                new CommandResult.OutcomeForgotten(),
                new CommandResult.WrongShard(4),
                new CommandResult.Cleared(300, 16383),
                new CommandResult.CrossSlot(),
                new CommandResult.TooLarge(1L << 33),
                new CommandResult.Done(),
                new CommandResult.ShardSplit(70_000),
                new CommandResult.Blocked(new Blocker(ID, 5, false)),
                new CommandResult.Covered(300));
    }

    static List<Query> queries() {
        return withServices(Query.class, coreQueries());
    }

    private static List<Query> coreQueries() {
        return List.of(
                new Query.Get(b("k")),
                new Query.Describe(b("k")),
                new Query.GetMany(List.of(b("a"), b("bb"))),
                new Query.Scan(new ScanPosition(16383, 0xff_ffff, 0x7fff).toCursor(), 10),
                new Query.Scan(0, Integer.MAX_VALUE),
                new Query.Size(),
                new Query.SlotSize(16383),
                new Query.CountSlots(0, 16383),
                new Query.SlotKeys(5, 100),
                new Query.RandomKey(-1),
                new SlotQuery.Entries(1, b(""), 9, b("p"), SlotQuery.Entries.Detail.KEYS),
                rangeQueries().get(0),
                rangeQueries().get(1),
                rangeQueries().get(2),
                rangeQueries().get(3),
                new KeyLockQuery.Acquire(5, ID, List.of(b("a")), List.of(b("b")), true, 7),
                new KeyLockQuery.Release(5, ID));
    }

    static List<QueryResult> queryResults() {
        return withServices(QueryResult.class, coreQueryResults());
    }

    private static List<QueryResult> coreQueryResults() {
        StoredValue value = new StoredValue(b("value"), 77, 0);
        return List.of(
                new QueryResult.Value(value),
                new QueryResult.Value(null),
                new QueryResult.Described(true, 8, 9, 10, 11),
                new QueryResult.Described(false, 0, 0, 0, 0),
                new QueryResult.Values(Arrays.asList(value, null, value), true),
                new QueryResult.Page(List.of(b("a"), b("b")), 1L << 48),
                new QueryResult.Count(3),
                new QueryResult.Keys(List.of(b("a"))),
                new QueryResult.WrongShard(2),
                new QueryResult.TooLarge(),
                new QueryResult.Counted(70_000, 16383),
                new QueryResult.NeedsTime(1_000),
                new QueryResult.Blocked(new Blocker(ID, 5, true)),
                new QueryResult.Locked(true, false),
                new SlotAnswer.Entries(2, piece().entries(), 16_384, b("")),
                new SlotAnswer.Changes(
                        SlotAnswer.Changes.Status.NEWS,
                        List.of(new SlotAnswer.Changes.Part(
                                List.of(new KeyChange(RANGE.position(), KeyChange.Kind.EXPIRE, b("k"), b(""))),
                                RANGE))),
                rangePage());
    }

    static List<Command> rangeCommands() {
        KeyBounds keys = new KeyBounds(b("a"), b("b"));
        return List.of(new RangeCommand.Delete(5, keys));
    }

    static List<Query> rangeQueries() {
        KeyBounds keys = new KeyBounds(b("a"), b("b"));
        return List.of(
                new RangeQuery.Page(5, keys, true, 20, 9),
                new RangeQuery.Count(5, keys, 9),
                new RangeQuery.MapPage(5, 6, keys, false, 20, 100, true),
                new RangeQuery.MapCount(5, 6, keys));
    }

    static RangePage rangePage() {
        return new RangePage(
                List.of(new RangePage.Item(b("a"), new StoredValue(b("v"), 7, 0)), new RangePage.Item(b("b"), null)),
                b("b"),
                6);
    }

    static byte[] bytes(Random random, int max) {
        byte[] bytes = new byte[random.nextInt(max + 1)];
        random.nextBytes(bytes);
        return bytes;
    }

    private static <T> List<T> withServices(Class<T> type, List<T> core) {
        Stream<T> services = Stream.of(
                        TransactionSamples.all(),
                        TransactionReadSamples.all(),
                        CoordinationSamples.all(),
                        WatchSamples.all(),
                        InventorySamples.all(),
                        HiddenSamples.all())
                .flatMap(List::stream)
                .filter(type::isInstance)
                .map(type::cast);
        return Stream.concat(core.stream(), services).toList();
    }
}
