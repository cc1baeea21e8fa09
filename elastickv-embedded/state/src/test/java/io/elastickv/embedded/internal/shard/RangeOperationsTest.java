package io.elastickv.embedded.internal.shard;

import static io.elastickv.embedded.internal.servicestate.KeyRanges.bounds;
import static io.elastickv.embedded.internal.shard.ShardFixture.b;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the commands and queries on key ranges against one state machine. */
final class RangeOperationsTest {

    private static final String PREFIX = "{p}";
    private static final String MAP = "ekv:map:m:";
    private static final int SLOT = KeySlot.of(b(PREFIX));
    private static final KeyInterval PARTITION = KeyInterval.withPrefix(b(PREFIX));

    private ShardFixture shard = new ShardFixture(StorageKind.HEAP);

    @AfterEach
    void close() {
        shard.close();
    }

    private void use(StorageKind engine) {
        shard.close();
        shard = new ShardFixture(engine);
    }

    private static String key(int number) {
        return PREFIX + "%05d".formatted(number);
    }

    private static KeyInterval between(int from, int to) {
        return new KeyInterval(b(key(from)), b(key(to)));
    }

    private void fill(int count) {
        IntStream.range(0, count).forEach(i -> shard.put(key(i), "v"));
    }

    private QueryResult page(KeyInterval keys, boolean reverse, int limit) {
        return shard.query(new RangeQuery.Page(SLOT, bounds(keys), reverse, limit));
    }

    private static List<String> keysOf(QueryResult page) {
        return ((RangePage) page)
                .items().stream().map(item -> new String(item.key(), UTF_8)).toList();
    }

    private List<String> readAll(KeyInterval keys, boolean reverse, Function<KeyInterval, QueryResult> read) {
        List<String> all = new ArrayList<>();
        for (KeyInterval rest = keys; ; ) {
            RangePage page = (RangePage) read.apply(rest);
            all.addAll(keysOf(page));
            if (page.resumeKey() == null) {
                return all;
            }
            rest = rest.beyond(page.resumeKey(), reverse);
        }
    }

    private static TransactionCommand.Prepare prepare(long age, Command.Step step) {
        return new TransactionCommand.Prepare(
                new TransactionId(age, 1, 0, Long.MAX_VALUE), SLOT, new Command.AtomicBatch(List.of(), List.of(step)));
    }

    private static Command.Put write(int number) {
        return new Command.Put(b(key(number)), b("v"), Precondition.ALWAYS, ExpiryChange.NEVER, false);
    }

    @ParameterizedTest
    @EnumSource
    void pagesCountsAndDeletesAgreeWithASortedMap(StorageKind engine) {
        use(engine);
        SplittableRandom random = new SplittableRandom(1);
        NavigableMap<String, Long> expiries = new TreeMap<>();
        shard.put("a" + PREFIX, "below");
        shard.put("~" + PREFIX, "above");
        for (int step = 0; step < 4_000; step++) {
            int from = random.nextInt(400);
            int to = from + random.nextInt(step % 7 == 0 ? 400 : 30);
            shard.nowMillis += random.nextInt(3);
            long expiresAt = random.nextBoolean() ? Long.MAX_VALUE / 2 : shard.nowMillis + 1 + random.nextInt(200);
            shard.put(key(from), "v", new ExpiryChange.At(expiresAt));
            expiries.put(key(from), expiresAt);
            expiries.values().removeIf(millis -> millis <= shard.nowMillis);
            NavigableMap<String, Long> expected = expiries.subMap(key(from / 2), true, key(to), false);
            KeyInterval keys = between(from / 2, to);
            boolean reverse = random.nextBoolean();
            int limit = 1 + random.nextInt(100);
            assertThat(readAll(keys, reverse, rest -> page(rest, reverse, limit)))
                    .as("step %d", step)
                    .isEqualTo(List.copyOf(reverse ? expected.descendingKeySet() : expected.keySet()));
            assertThat(shard.query(new RangeQuery.Count(SLOT, bounds(keys))))
                    .isEqualTo(new QueryResult.Count(expected.size()));
            if (random.nextInt(100) == 0) {
                assertThat(shard.apply(new RangeCommand.Delete(SLOT, bounds(keys))))
                        .isEqualTo(new CommandResult.Count(expected.size()));
                expected.clear();
            }
        }
        shard.apply(new RangeCommand.Delete(SLOT, bounds(PARTITION)));
        assertThat(shard.machine.size()).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource
    void mapPagesMergeTheSlotsInKeyOrder(StorageKind engine) {
        use(engine);
        List<String> live = new ArrayList<>();
        for (int i = 0; i < 6_000; i++) {
            String key = MAP + "%05d".formatted(i) + (i % 3 == 0 ? "{same}" : "");
            shard.put(key, "v", i % 5 == 0 ? new ExpiryChange.After(10) : ExpiryChange.NEVER);
            if (i % 5 != 0) {
                live.add(key);
            }
        }
        shard.put("ekv:map:m2:00001", "another map");
        shard.nowMillis += 10;
        KeyInterval keys = KeyInterval.withPrefix(b(MAP));
        for (boolean reverse : List.of(false, true)) {
            assertThat(readAll(
                            keys,
                            reverse,
                            rest -> shard.query(
                                    new RangeQuery.MapPage(0, 16383, bounds(rest), reverse, 700, 1 << 20, true))))
                    .isEqualTo(live.stream()
                            .sorted((one, other) -> reverse ? other.compareTo(one) : one.compareTo(other))
                            .toList());
        }
        assertThat(shard.query(new RangeQuery.MapCount(0, 16383, bounds(keys.before(b(MAP + "00100"))))))
                .isEqualTo(new QueryResult.Counted(80, 16383));
    }

    @Test
    void aMapPageWithLongKeysLosesNoKey() {
        List<String> all = IntStream.range(100, 250)
                .mapToObj(i -> MAP + i + "x".repeat(60_000))
                .toList();
        all.forEach(key -> shard.put(key, "v"));
        List<String> read = readAll(
                KeyInterval.withPrefix(b(MAP)),
                false,
                rest -> shard.query(new RangeQuery.MapPage(0, 16383, bounds(rest), false, 1_000, 4 << 20, false)));
        assertThat(read.equals(all)).isTrue();
    }

    @Test
    void aMapPageDoesNotCopyTheLargeValuesThatItLeavesOut() {
        use(StorageKind.OFF_HEAP);
        int valueBytes = 100_000;
        IntStream.range(0, 100).forEach(i -> shard.put(MAP + i, "x".repeat(valueBytes)));
        RangeQuery query =
                new RangeQuery.MapPage(0, 16383, bounds(KeyInterval.withPrefix(b(MAP))), false, 100, 16_384, true);
        assertThat(keysOf(shard.query(query))).hasSize(100);

        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        shard.query(query);
        assertThat(threads.getCurrentThreadAllocatedBytes() - before)
                .as("allocated bytes, compared with half the size of the values")
                .isLessThan(50L * valueBytes);
    }

    @Test
    void aShardAnswersOnlyForItsOwnSlots() {
        shard.close();
        shard = new ShardFixture(StorageKind.HEAP, ShardFixture.SMALL, SlotRanges.of(0, SLOT - 1));
        assertThat(page(PARTITION, false, 1)).isInstanceOf(QueryResult.WrongShard.class);
        assertThat(shard.apply(new RangeCommand.Delete(SLOT, bounds(PARTITION))))
                .isInstanceOf(CommandResult.WrongShard.class);
        assertThat(shard.query(new RangeQuery.MapCount(0, 16383, bounds(KeyInterval.withPrefix(b(MAP))))))
                .isEqualTo(new QueryResult.Counted(0, SLOT - 1));
    }

    @Test
    void systemKeysCanBeNeitherReadNorDeleted() {
        watch(key(1), true);
        assertThat(keysOf(page(KeyInterval.ALL, false, 9))).isEmpty();
        assertThat(shard.apply(new RangeCommand.Delete(SLOT, bounds(KeyInterval.ALL))))
                .isEqualTo(new CommandResult.Count(0));
        assertThat(shard.machine.size()).as("the watch registration").isOne();
    }

    @Test
    void anExpiryIsRecordedInTheLogBeforeARangeShowsIt() {
        shard.put(key(1), "v");
        shard.put(key(2), "v", new ExpiryChange.After(10));
        shard.put(key(3), "v", new ExpiryChange.After(20));
        shard.nowMillis += 15;
        long asked = shard.nowMillis;
        RangeQuery.Count count = new RangeQuery.Count(SLOT, bounds(PARTITION));
        assertThat(keysOf(page(PARTITION, false, 1))).containsExactly(key(1));
        assertThat(page(PARTITION, false, 2)).isEqualTo(new QueryResult.NeedsTime(asked));
        assertThat(shard.query(count)).isEqualTo(new QueryResult.NeedsTime(asked));

        shard.apply(new Command.AdvanceTime(asked));
        shard.nowMillis += 15;
        assertThat(shard.query(count.asOf(asked)))
                .as("the repeated query does not wait for keys that expired after its first attempt")
                .isEqualTo(new QueryResult.Count(2));
    }

    @Test
    void aPageSkipsABoundedNumberOfExpiredKeys() {
        int expired = RangeQueries.MAX_SKIPPED_KEYS + 500;
        IntStream.range(0, expired).forEach(i -> shard.put(key(i), "v", new ExpiryChange.After(10)));
        shard.nowMillis += 10;
        shard.put(key(expired), "v");
        RangePage first = (RangePage) page(PARTITION, false, 5);
        assertThat(first.items()).isEmpty();
        assertThat(first.resumeKey()).isEqualTo(b(key(RangeQueries.MAX_SKIPPED_KEYS - 1)));
        assertThat(keysOf(page(PARTITION.after(first.resumeKey()), false, 5))).containsExactly(key(expired));
    }

    @Test
    void aPageEndsAtItsSizeLimit() {
        IntStream.range(0, 6).forEach(i -> shard.put(key(i), "x".repeat(1 << 20)));
        assertThat(keysOf(page(PARTITION, false, 100))).hasSize(4);
    }

    @Test
    void aPreparedInsertBlocksOnlyTheRangesThatCouldContainTheKey() {
        List.of(1, 2, 8, 9).forEach(i -> shard.put(key(i), "v"));
        TransactionCommand.Prepare insert = prepare(1, write(5));
        shard.apply(insert);
        assertThat(keysOf(page(PARTITION, false, 2))).containsExactly(key(1), key(2));
        assertThat(keysOf(page(PARTITION, true, 2))).containsExactly(key(9), key(8));
        assertThat(page(PARTITION, false, 3)).isInstanceOf(QueryResult.Blocked.class);
        assertThat(page(PARTITION, true, 3)).isInstanceOf(QueryResult.Blocked.class);
        assertThat(page(between(3, 7), false, 1)).isInstanceOf(QueryResult.Blocked.class);
        assertThat(shard.query(new RangeQuery.Count(SLOT, bounds(between(5, 6)))))
                .isInstanceOf(QueryResult.Blocked.class);
        assertThat(shard.apply(new RangeCommand.Delete(SLOT, bounds(between(2, 6)))))
                .isInstanceOf(CommandResult.Blocked.class);
        assertThat(shard.apply(new RangeCommand.Delete(SLOT, bounds(between(2, 5)))))
                .isEqualTo(new CommandResult.Count(1));

        shard.apply(new TransactionCommand.Finish(insert.id(), SLOT, true));
        assertThat(keysOf(page(PARTITION, false, 9))).containsExactly(key(1), key(5), key(8), key(9));
    }

    @Test
    void aReadLockBlocksADeleteButNotARead() {
        fill(3);
        shard.apply(new TransactionCommand.Prepare(
                new TransactionId(1, 1, 0, Long.MAX_VALUE),
                SLOT,
                new Command.AtomicBatch(List.of(new Command.Requirement(b(key(1)), Precondition.PRESENT)), List.of())));
        assertThat(keysOf(page(PARTITION, false, 9))).hasSize(3);
        assertThat(shard.apply(new RangeCommand.Delete(SLOT, bounds(PARTITION))))
                .isInstanceOf(CommandResult.Blocked.class);
    }

    @Test
    void aRepeatedDeleteReturnsItsFirstResultAndDeletesNothingMore() {
        long session = ((CommandResult.SessionOpened) shard.apply(new Command.OpenSession("n"))).sessionId();
        fill(3);
        Command delete = new RangeCommand.Delete(SLOT, bounds(PARTITION));
        assertThat(shard.apply(session, 1, 1, delete)).isEqualTo(new CommandResult.Count(3));
        fill(1);
        assertThat(shard.apply(session, 1, 1, delete)).isEqualTo(new CommandResult.Count(3));
        assertThat(shard.get(key(0))).isEqualTo("v");
    }

    private long absentSince(int number) {
        TransactionQuery.Observe look = new TransactionQuery.Observe(SLOT, List.of(b(key(number))), false, false);
        return ((TransactionAnswer.Observed) shard.query(look)).keys().get(0).unchangedSince();
    }

    @Test
    void aTransactionNoticesAKeyThatCameAndWentInARangeDelete() {
        long before = absentSince(1);
        fill(2);
        shard.apply(new RangeCommand.Delete(SLOT, bounds(between(0, 5))));
        long deleted = shard.index;
        assertThat(absentSince(1)).isEqualTo(deleted);
        assertThat(absentSince(5)).as("outside the range").isEqualTo(before);
        for (int i = 0; i < 100; i++) {
            shard.put(key(7), "v");
            shard.apply(new RangeCommand.Delete(SLOT, bounds(between(7, 8))));
        }
        assertThat(absentSince(1)).as("after the range is forgotten").isGreaterThanOrEqualTo(deleted);
    }

    private SlotQuery.Changes watch(String keys, boolean exact) {
        KeySelector selector = new KeySelector(b(keys), exact);
        shard.apply(new WatchCommand(SLOT, selector));
        return new SlotQuery.Changes(
                selector, List.of(new CursorRange(SLOT, SLOT, ChangePosition.after(shard.index))), true);
    }

    private List<String> events(SlotQuery.Changes watch) {
        SlotAnswer.Changes answer = (SlotAnswer.Changes) shard.query(watch);
        return answer.status() == SlotAnswer.Changes.Status.TOO_OLD
                ? List.of("RESET")
                : answer.parts().get(0).changes().stream()
                        .map(change -> change.kind() + " " + new String(change.key(), UTF_8))
                        .toList();
    }

    @Test
    void aSmallDeleteReportsEachKeyToTheWatches() {
        fill(4);
        shard.put(key(2), "v", new ExpiryChange.After(1));
        shard.nowMillis++;
        SlotQuery.Changes all = watch(PREFIX, false);
        shard.apply(new RangeCommand.Delete(SLOT, bounds(between(1, 4))));
        assertThat(events(all)).containsExactly("DELETE " + key(1), "EXPIRE " + key(2), "DELETE " + key(3));
    }

    @Test
    void aLargeDeleteResetsOnlyTheWatchesThatCoverTooManyKeys() {
        fill(1_200);
        SlotQuery.Changes all = watch(PREFIX, false);
        SlotQuery.Changes hundred = watch(PREFIX + "001", false);
        SlotQuery.Changes one = watch(key(7), true);
        SlotQuery.Changes other = watch("{q}", false);
        assertThat(shard.apply(new RangeCommand.Delete(SLOT, bounds(PARTITION))))
                .isEqualTo(new CommandResult.Count(1_200));
        assertThat(events(all)).containsExactly("RESET");
        assertThat(events(hundred)).hasSize(100);
        assertThat(events(one)).containsExactly("DELETE " + key(7));
        assertThat(events(other)).isEmpty();
    }
}
