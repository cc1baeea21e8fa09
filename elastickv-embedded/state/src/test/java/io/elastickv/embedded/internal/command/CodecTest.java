package io.elastickv.embedded.internal.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.elastickv.embedded.ShallowStack;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class CodecTest {

    private static final int MUTATIONS_PER_SAMPLE = 3_000;

    @Test
    void everyKindIsAmongTheSamples() {
        assertCovers(Command.class, Samples.commands());
        assertCovers(CommandResult.class, Samples.results());
        assertCovers(Query.class, Samples.queries());
        assertCovers(QueryResult.class, Samples.queryResults());
        assertCovers(Precondition.class, Samples.preconditions());
        assertCovers(ExpiryChange.class, Samples.expiries());
        assertCovers(
                Command.Step.class,
                Samples.commands().stream()
                        .filter(Command.AtomicBatch.class::isInstance)
                        .flatMap(batch -> ((Command.AtomicBatch) batch).steps().stream())
                        .toList());
    }

    private static void assertCovers(Class<?> sealed, List<?> samples) {
        assertThat(samples.stream().<Class<?>>map(Object::getClass).distinct().toList())
                .as(sealed.getSimpleName())
                .containsExactlyInAnyOrderElementsOf(records(sealed).toList());
        assertThat(samples.stream()
                        .map(sample -> ((Encodable) sample).type())
                        .distinct()
                        .count())
                .as("types of %s", sealed.getSimpleName())
                .isEqualTo(records(sealed).count());
    }

    private static Stream<Class<?>> records(Class<?> type) {
        return type.isRecord()
                ? Stream.of(type)
                : Stream.of(type.getPermittedSubclasses())
                        .flatMap(CodecTest::records)
                        .distinct();
    }

    @Test
    void theCommandsOnSlotsKeepTheirBytes() {
        String id = "0000000000000001" + "0000000000000002" + "03" + "0000000000000004";
        String batch = "01" + "0171" + "0607" + "01" + "40016b";
        assertThat(Samples.onSlots())
                .map(command -> HexFormat.of().formatHex(ByteWriter.encode(command)))
                .containsExactly(
                        "28" + id + "05" + batch,
                        "29" + id + "0105" + batch,
                        "2a" + id + "01",
                        "2b" + id + "0501",
                        "2c" + id,
                        "2d05016c02" + "0000000000000001020304" + "016e",
                        "2e05017000",
                        "2f02",
                        "300502",
                        "3105" + "0161" + "0201610162" + "ac02" + "07");
    }

    @Test
    void whatIsEncodedIsDecoded() {
        for (Command command : Samples.commands()) {
            byte[] encoded = CommandCodec.encode(new Envelope(1L << 40, 300, 290, Long.MIN_VALUE + 5, command));
            CommandCodec.stampTime(encoded, -7);
            Envelope decoded = CommandCodec.decode(encoded);
            assertThat(decoded.sessionId()).isEqualTo(1L << 40);
            assertThat(decoded.sequence()).isEqualTo(300);
            assertThat(decoded.ackedBelow()).isEqualTo(290);
            assertThat(decoded.timeMillis()).isEqualTo(-7);
            assertThat(decoded.command())
                    .usingRecursiveComparison()
                    .withEqualsForType(Arrays::equals, byte[].class)
                    .isEqualTo(command);
            assertThat(CommandCodec.encode(decoded)).isEqualTo(encoded);
            Envelope foreign = new Envelope(1L << 40, 1_700_000_000_000L, 300, 290, 0, command);
            byte[] withTime = CommandCodec.encode(foreign);
            CommandCodec.stampTime(withTime, 9);
            decoded = CommandCodec.decode(withTime);
            assertThat(decoded.openedMillis()).isEqualTo(1_700_000_000_000L);
            assertThat(decoded.sequence()).isEqualTo(300);
            assertThat(decoded.timeMillis()).isEqualTo(9);
            assertThat(decoded.command())
                    .usingRecursiveComparison()
                    .withEqualsForType(Arrays::equals, byte[].class)
                    .isEqualTo(command);
        }
        for (CommandResult result : Samples.results()) {
            assertThat(ResultCodec.decode(ResultCodec.encode(result)))
                    .usingRecursiveComparison()
                    .withEqualsForType(Arrays::equals, byte[].class)
                    .isEqualTo(result);
        }
        for (Query query : Samples.queries()) {
            assertThat(QueryCodec.decode(QueryCodec.encode(query)))
                    .usingRecursiveComparison()
                    .withEqualsForType(Arrays::equals, byte[].class)
                    .isEqualTo(query);
        }
        for (QueryResult result : Samples.queryResults()) {
            assertThat(QueryCodec.decodeResult(QueryCodec.encode(result)))
                    .usingRecursiveComparison()
                    .withEqualsForType(Arrays::equals, byte[].class)
                    .isEqualTo(result);
        }
    }

    /**
     * These encodings are stored in logs on disk. New encodings may be added, but existing encodings must never change.
     */
    @Test
    void commandsHaveTheirBytes() {
        assertCommand(
                "01 0000000000000102 ac02 05 02 01 016b 0176 00 00 00",
                new Envelope(
                        300,
                        5,
                        3,
                        258,
                        new Command.Put(
                                Samples.b("k"), Samples.b("v"), Precondition.ALWAYS, ExpiryChange.NEVER, false)));
        assertCommand(
                "02 0000000000000102 ac02 07 05 02 0f 05",
                new Envelope(300, 7, 5, 3, 258, new OwnershipCommand.DropSlots(5)));
        assertCommand(
                "01 0000000000000000 00 00 00 01 016b 00 03ac02 02e807 01",
                new Command.Put(
                        Samples.b("k"),
                        new byte[0],
                        new Precondition.VersionIs(300),
                        new ExpiryChange.After(1_000),
                        true));
        assertCommand(
                "01 0000000000000000 00 00 00 02 016b 040177 01",
                new Command.Delete(Samples.b("k"), new Precondition.ValueIs(Samples.b("w")), true));
        assertCommand(
                "01 0000000000000000 00 00 00 02 016b 05ac02e807 00",
                new Command.Delete(Samples.b("k"), new Precondition.Unchanged(300, 1_000), false));
        assertCommand("01 0000000000000000 00 00 00 03 016b 03", new Command.Increment(Samples.b("k"), -2));
        assertCommand(
                "01 0000000000000000 00 00 00 18 016b 03 02e807",
                new Command.IncrementOrCreate(Samples.b("k"), -2, new ExpiryChange.After(1_000)));
        assertCommand(
                "01 0000000000000000 00 00 00 04 016b 0303 02",
                new Command.Expire(Samples.b("k"), new ExpiryChange.At(-2), ExpiryRule.IF_ANY));
        assertCommand(
                "01 0000000000000000 00 00 00 05 02 0161 0131 0162 00",
                new Command.PutAll(List.of(Samples.b("a"), Samples.b("b")), List.of(Samples.b("1"), Samples.b(""))));
        assertCommand(
                "01 0000000000000000 00 00 00 06 02 0161 0162",
                new Command.DeleteAll(List.of(Samples.b("a"), Samples.b("b"))));
        assertCommand(
                "01 0000000000000000 00 00 00 07 01 0161 01 02 40 0161 04 0162 01 04",
                new Command.AtomicBatch(
                        List.of(new Command.Requirement(Samples.b("a"), Precondition.ABSENT)),
                        List.of(
                                new Command.Get(Samples.b("a")),
                                new Command.Expire(Samples.b("b"), ExpiryChange.KEEP, ExpiryRule.IF_EARLIER))));
        assertCommand(
                "01 0000000000000000 00 00 00 07 00 01 41 0161 ac02e807 05 0178 8001 01",
                new Command.AtomicBatch(
                        List.of(),
                        List.of(new Patch(
                                Samples.b("a"),
                                new Precondition.Unchanged(300, 1_000),
                                5,
                                Samples.b("x"),
                                128,
                                ExpiryChange.KEEP))));
        assertCommand("01 0000000000000000 00 00 00 08", new Command.Clear());
        assertCommand("01 0000000000000000 00 00 00 09 026e31", new Command.OpenSession("n1"));
        assertCommand("01 0000000000000000 00 00 00 0a 04", new Command.AdvanceTime(2));
        assertCommand("01 0000000000000000 00 00 00 0b 01 0161", new Command.EvictExpired(List.of(Samples.b("a"))));
        assertCommand(
                "01 0000000000000000 00 00 00 0c 03 04 8040 ac02 01 0377686f",
                new OwnershipCommand.SplitShard(3, 4, 8192, 300, 1, Samples.b("who")));
        assertCommand(
                "01 0000000000000000 00 00 00 0d 03 05 8040 ff7f ac02",
                new OwnershipCommand.GiveSlots(3, 5, 8192, 16383, 300));
        assertCommand(
                "01 0000000000000000 00 00 00 0e ac02 05 8040 ff7f 07 ac02 01 016b 0176 09 00"
                        + " 01 0b 06 02 02 02 0d 04 02 02",
                new OwnershipCommand.AbsorbSlots(300, 5, 8192, 16383, Samples.piece()));
        assertCommand("01 0000000000000000 00 00 00 0f 05", new OwnershipCommand.DropSlots(5));
        assertCommand("01 0000000000000000 00 00 00 10 03 05", new OwnershipCommand.RaiseEpoch(3, 5));
        assertCommand(
                "01 0000000000000000 00 00 00 14 ac02 e807 01 00 05", new Command.LimitSessions(300, 1_000, 1, 0, 5));
        assertCommand(
                "01 0000000000000000 00 00 00 15 ac02 02 01 ac02 05 8040 ff7f 07 ac02 01 016b 0176 09 00"
                        + " 01 0b 06 02 02 02 0d 04 02 02",
                new OwnershipCommand.AbsorbPart(
                        300, 2, true, new OwnershipCommand.AbsorbSlots(300, 5, 8192, 16383, Samples.piece())));
        assertCommand(
                "01 0000000000000000 00 00 00 34 ac02 05 01 ff7f 07 02 01 02 01 0161 01 0162 02 00 00 01 0163"
                        + " 07 ac02 01 016b 0176 09 00 01 0b 06 02 02 02 0d 04 02 02",
                Samples.copyPart());
        assertCommand(
                "01 0000000000000000 00 00 00 35 ac02 05 01 ff7f 07",
                new OwnershipCommand.DiscardCopy(Samples.copyPart().id()));
        assertCommand("01 0000000000000000 00 00 00 20 ff7f", new Command.ClearAround(16383));
    }

    @Test
    void resultsAndQueriesHaveTheirBytes() {
        StoredValue value = new StoredValue(Samples.b("v"), 300, 2);
        assertResult("01 01 01 05 00", new CommandResult.Written(true, 5, null));
        assertResult("01 01 00 00 01 0176 ac02 02", new CommandResult.Written(false, 0, value));
        assertResult("01 02 05", new CommandResult.Incremented(-3));
        assertResult("01 03", new CommandResult.NotAnInteger());
        assertResult("01 04", new CommandResult.Overflow());
        assertResult("01 05 01", new CommandResult.Expired(true));
        assertResult("01 06 03", new CommandResult.Count(3));
        assertResult(
                "01 07 01 01 01 05 00",
                new CommandResult.BatchDone(true, List.of(new CommandResult.Written(true, 5, null))));
        assertResult("01 0f 09 08", new CommandResult.SessionOpened(9, 8));
        assertResult("01 09", new CommandResult.SessionUnknown());
        assertResult("01 0a", new CommandResult.OutcomeForgotten());
        assertResult("01 0b 04", new CommandResult.WrongShard(4));
        assertResult("01 0c", new CommandResult.CrossSlot());
        assertResult("01 0d", new CommandResult.Done());
        assertResult("01 0e ac02", new CommandResult.ShardSplit(300));
        assertResult("01 20 ac02 ff7f", new CommandResult.Cleared(300, 16383));

        assertQuery("01 01 016b", new Query.Get(Samples.b("k")));
        assertQuery("01 02 016b", new Query.Describe(Samples.b("k")));
        assertQuery("01 03 01 016b", new Query.GetMany(List.of(Samples.b("k"))));
        assertQuery("01 04 0000010000018004 0a", new Query.Scan(new ScanPosition(2, 3, 4).toCursor(), 10));
        assertQuery("01 05", new Query.Size());
        assertQuery("01 06 07", new Query.SlotSize(7));
        assertQuery("01 07 07 0a", new Query.SlotKeys(7, 10));
        assertQuery("01 08 0000000000000001", new Query.RandomKey(1));
        assertQuery("01 09 07 ac02", new Query.CountSlots(7, 300));

        assertQueryResult("01 01 01 0176 ac02 02", new QueryResult.Value(value));
        assertQueryResult("01 02 01 08 09 0a 0b", new QueryResult.Described(true, 8, 9, 10, 11));
        assertQueryResult("01 03 01 02 00 01 0176 ac02 02", new QueryResult.Values(Arrays.asList(null, value), true));
        assertQueryResult("01 04 01 0161 0000000000000001", new QueryResult.Page(List.of(Samples.b("a")), 1));
        assertQueryResult("01 05 03", new QueryResult.Count(3));
        assertQueryResult("01 06 01 0161", new QueryResult.Keys(List.of(Samples.b("a"))));
        assertQueryResult("01 07 02", new QueryResult.WrongShard(2));
        assertQueryResult("01 08 02", new QueryResult.NeedsTime(2));
        assertQueryResult("01 09 03 ac02", new QueryResult.Counted(3, 300));
    }

    private static void assertCommand(String hex, Command command) {
        assertCommand(hex, Envelope.of(command));
    }

    private static void assertCommand(String hex, Envelope envelope) {
        assertThat(hex(CommandCodec.encode(envelope))).isEqualTo(hex.replace(" ", ""));
    }

    private static void assertResult(String hex, CommandResult result) {
        assertThat(hex(ResultCodec.encode(result))).isEqualTo(hex.replace(" ", ""));
    }

    private static void assertQuery(String hex, Query query) {
        assertThat(hex(QueryCodec.encode(query))).isEqualTo(hex.replace(" ", ""));
    }

    private static void assertQueryResult(String hex, QueryResult result) {
        assertThat(hex(QueryCodec.encode(result))).isEqualTo(hex.replace(" ", ""));
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    @Test
    @ShallowStack
    void damagedBytesAreRefusedOrReadAndNothingElse() {
        long seed = System.nanoTime();
        Random random = new Random(seed);
        for (Command command : Samples.commands()) {
            byte[] encoded = CommandCodec.encode(new Envelope(9, 8, 7, 6, command));
            damage(seed, random, encoded, CommandCodec::decode, CommandCodec::encode);
        }
        for (CommandResult result : Samples.results()) {
            damage(seed, random, ResultCodec.encode(result), ResultCodec::decode, ResultCodec::encode);
        }
        for (Query query : Samples.queries()) {
            damage(seed, random, QueryCodec.encode(query), QueryCodec::decode, QueryCodec::encode);
        }
        for (QueryResult result : Samples.queryResults()) {
            damage(seed, random, QueryCodec.encode(result), QueryCodec::decodeResult, QueryCodec::encode);
        }
    }

    /**
     * Decodes every prefix of {@code good}, and random mutations of {@code good}. If an input decodes successfully,
     * encoding the result must reproduce the input, because each value has exactly one encoding.
     */
    private static <T> void damage(
            long seed, Random random, byte[] good, Function<byte[], T> decode, Function<T, byte[]> encode) {
        int prefixes = Math.min(good.length, 500);
        for (int length = 0; length < prefixes; length++) {
            byte[] prefix = Arrays.copyOf(good, length);
            assertThatThrownBy(() -> decode.apply(prefix))
                    .as("prefix of %d bytes", length)
                    .isInstanceOf(MalformedMessageException.class);
        }
        int mutations = good.length > 1_000 ? 100 : MUTATIONS_PER_SAMPLE;
        for (int i = 0; i < mutations; i++) {
            byte[] bad = random.nextInt(4) == 0 ? Arrays.copyOf(good, random.nextInt(good.length + 8)) : good.clone();
            for (int changes = random.nextInt(4); changes >= 0 && bad.length > 0; changes--) {
                bad[random.nextInt(Math.min(bad.length, 64))] = (byte) random.nextInt();
            }
            try {
                T decoded = decode.apply(bad);
                assertThat(encode.apply(decoded)).as("seed %d", seed).isEqualTo(bad);
            } catch (MalformedMessageException expected) {
                // Rejecting the input is correct.
            } catch (RuntimeException | Error e) {
                fail("seed " + seed + ": " + hex(Arrays.copyOf(bad, Math.min(bad.length, 200))), e);
            }
        }
    }

    @Test
    void lengthsAreBoundedBeforeAnythingIsAllocated() {
        // These messages are a few bytes long, but declare a list of 2^31-1 keys and a value of 16 MiB.
        assertThatThrownBy(() ->
                        CommandCodec.decode(HexFormat.of().parseHex("010000000000000000000000" + "06" + "ffffffff07")))
                .isInstanceOf(MalformedMessageException.class);
        assertThatThrownBy(() -> CommandCodec.decode(
                        HexFormat.of().parseHex("010000000000000000000000" + "01" + "016b" + "80808008")))
                .isInstanceOf(MalformedMessageException.class);
    }

    @Test
    void sizesOutsideTheLimitsAreRefused() {
        assertThatThrownBy(() -> new Query.Get(new byte[0])).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new Query.Get(new byte[CommandLimits.MAX_KEY_BYTES + 1]))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new Command.Put(
                        new byte[1],
                        new byte[CommandLimits.MAX_VALUE_BYTES + 1],
                        Precondition.ALWAYS,
                        ExpiryChange.NEVER,
                        false))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> Envelope.of(new Command.Increment(new byte[0], 1)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void scanPositionsAreNumbersInScanOrder() {
        long seed = System.nanoTime();
        Random random = new Random(seed);
        for (int i = 0; i < 10_000; i++) {
            ScanPosition position =
                    new ScanPosition(random.nextInt(16384), random.nextInt(1 << 24), 1 + random.nextInt(32767));
            assertThat(ScanPosition.ofCursor(position.toCursor()))
                    .as("seed %d", seed)
                    .isEqualTo(position);
            assertThat(position.toCursor()).isPositive();
            assertThat((long) (double) position.toCursor())
                    .as("as JavaScript keeps it")
                    .isEqualTo(position.toCursor());
            ScanPosition other = new ScanPosition(random.nextInt(16384), random.nextInt(1 << 24), position.scanId());
            assertThat(Long.compare(position.order(), other.order()))
                    .isEqualTo(Long.compare(position.toCursor(), other.toCursor()));
        }
        assertThatThrownBy(() -> ScanPosition.ofCursor(-1)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> ScanPosition.ofCursor(1L << 53)).isInstanceOf(IllegalArgumentException.class);
        // The CRC32C of "123456789", as defined in RFC 3720.
        assertThat(ScanPosition.hash(Samples.b("123456789"))).isEqualTo(0xe30692);
    }
}
