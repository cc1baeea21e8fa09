package io.elastickv.embedded.internal.collection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares {@link FieldTable} with a map of the JDK, and checks its scans, random entries and costs. */
class FieldTableTest {
    private static final Bytes KEY = Bytes.utf8("table");

    private final MemoryTransaction store = new MemoryTransaction();

    private static FieldTable table(Keyspace keyspace) {
        return keyspace.findOrCreate(KEY, ValueType.HASH).table();
    }

    private static byte[] field(int number) {
        return ("field:" + number + (number % 97 == 96 ? "x".repeat(2_000) : "")).getBytes(UTF_8);
    }

    private void fill(int from, int to) {
        store.run(keyspace -> {
            FieldTable table = table(keyspace);
            table.dropOrder();
            IntStream.range(from, to).forEach(i -> table.put(field(i), new byte[20]));
        });
    }

    @ParameterizedTest
    @CsvSource({"1,3", "2,40", "3,2000"})
    void behavesLikeAMap(long seed, int fields) {
        Random random = new Random(seed);
        Map<Bytes, Bytes> model = new HashMap<>();
        for (int run = 0; run < 400; run++) {
            int putPercent = run / 100 % 2 == 0 ? 85 : 2;
            store.run(keyspace -> {
                FieldTable table = table(keyspace);
                for (int i = random.nextInt(fields / 12 + 3); i >= 0; i--) {
                    byte[] field = field(random.nextInt(fields));
                    Bytes key = Bytes.copyOf(field);
                    byte[] value = CountedTreeTest.randomValue(random);
                    boolean put = random.nextInt(100) < putPercent;
                    Bytes previous = put ? model.put(key, Bytes.copyOf(value)) : model.remove(key);
                    assertThat(put ? table.put(field, value) : table.remove(field))
                            .isEqualTo(previous == null ? null : previous.toByteArray());
                    assertThat(table.get(field)).isEqualTo(put ? value : null);
                }
                table.dropOrder();
                assertThat(table.size()).isEqualTo(model.size());
            });
            if (run % 25 == 24) {
                store.assertNoLeakedPages(KEY);
                Map<Bytes, Bytes> actual = new HashMap<>();
                table(store.keyspace())
                        .iterator()
                        .forEachRemaining(
                                entry -> assertThat(actual.put(Bytes.copyOf(entry.key()), Bytes.copyOf(entry.value())))
                                        .isNull());
                assertThat(actual).isEqualTo(model);
            }
        }
    }

    @Test
    void anOrderedTableKeepsTheOrderOfInsertion() {
        List<String> fields = new ArrayList<>();
        store.run(keyspace -> List.of("c", "a", "b", "c")
                .forEach(field -> table(keyspace).put(field.getBytes(UTF_8), new byte[3_000])));
        assertThat(table(store.keyspace()).scan(7, 1, entry -> fields.add(new String(entry.key(), UTF_8))))
                .isZero();
        assertThat(fields).containsExactly("c", "a", "b");
        assertThat(store.values).hasSize(1);
    }

    @Test
    void aChangeReadsAndWritesTheHeadAndOnePage() {
        fill(0, 20_000);
        store.run(keyspace -> table(keyspace).put(field(5), "x".repeat(20).getBytes(UTF_8)));
        assertThat(store.reads).isEqualTo(2);
        assertThat(store.writes).isEqualTo(2);
        assertThat(store.values.get(KEY).length()).isLessThan(64);
        assertThat(Head.size(KEY, store.values.get(KEY))).isEqualTo(20_000);
        assertThat(store.keys(HiddenKeys.PAGE))
                .allMatch(page -> store.values.get(page).length() < 2_500);
    }

    @Test
    void aScanVisitsEachLastingFieldOnceWhileTheTableGrowsAndShrinks() {
        fill(0, 300);
        Map<Bytes, Integer> visits = new HashMap<>();
        long cursor = 0;
        int step = 0;
        do {
            cursor = table(store.keyspace())
                    .scan(cursor, 10, entry -> visits.merge(Bytes.copyOf(entry.key()), 1, Integer::sum));
            if (step++ % 2 == 0) {
                fill(300, 2_000);
            } else {
                store.run(keyspace ->
                        IntStream.range(300, 2_000).forEach(i -> table(keyspace).remove(field(i))));
            }
        } while (cursor != 0);
        assertThat(step).isGreaterThan(5);
        assertThat(IntStream.range(0, 300).mapToObj(i -> visits.get(Bytes.copyOf(field(i)))))
                .containsOnly(1);
    }

    @ParameterizedTest
    @CsvSource({"40,1", "40,7", "1000,1", "1000,7"})
    void aScanReadsNoMoreLargeEntriesThanRequested(int fields, int count) {
        store.run(keyspace -> {
            FieldTable table = table(keyspace);
            table.dropOrder();
            IntStream.range(0, fields).forEach(i -> table.put(field(i), new byte[i % 5 == 0 ? 1 : 1_000]));
        });
        List<Bytes> visited = new ArrayList<>();
        long cursor = 0;
        do {
            store.reads = 0;
            cursor = table(store.keyspace()).scan(cursor, count, entry -> visited.add(Bytes.copyOf(entry.key())));
            assertThat(store.reads).as("the head, buckets and entries").isLessThanOrEqualTo(2 * count + 2);
        } while (cursor != 0);
        assertThat(visited).hasSize(fields).doesNotHaveDuplicates();
    }

    @Test
    void randomEntriesAreAboutEquallyLikely() {
        fill(0, 200);
        FieldTable table = table(store.keyspace());
        Random random = new Random(1);
        Map<Bytes, Integer> draws = new HashMap<>();
        for (int i = 0; i < 60_000; i++) {
            draws.merge(Bytes.copyOf(table.random(random).key()), 1, Integer::sum);
        }
        assertThat(draws.values()).hasSize(200).allMatch(count -> count > 220 && count < 380);
        for (long count : new long[] {0, 20, 150, Long.MAX_VALUE}) {
            assertThat(table.sample(count, random).stream().map(entry -> Bytes.copyOf(entry.key())))
                    .hasSize((int) Math.min(count, 200))
                    .doesNotHaveDuplicates();
        }
    }
}
