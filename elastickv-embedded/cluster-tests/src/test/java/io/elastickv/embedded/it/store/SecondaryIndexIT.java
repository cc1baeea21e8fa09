package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.ImportMode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyRange;
import io.elastickv.api.MapIndex;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.embedded.ServicesFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SecondaryIndexIT extends ServicesFixture {

    record Place(String city, int floor) {}

    private static DistributedMap<String, String> texts(ElastickvNode through, String name) {
        return through.map(name, Codecs.utf8(), Codecs.utf8());
    }

    /** Declares an index on all members, and returns it on one member and on the storageless node. */
    private <I> List<I> everywhere(Function<ElastickvNode, I> declaration) {
        return List.of(cluster.running().stream().map(declaration).toList().get(0), declaration.apply(client));
    }

    private static MapIndex<String, String, String> byInitial(ElastickvNode through, String map) {
        return texts(through, map).index("initial", Codecs.utf8(), value -> value.substring(0, 1));
    }

    private static <K, V> List<Map.Entry<K, V>> pages(MapIndex<K, V, ?> query, int size) {
        List<Map.Entry<K, V>> all = new ArrayList<>();
        String cursor = null;
        do {
            KeyRange.Page<K, V> page = query.page(cursor, size);
            all.addAll(page.entries());
            cursor = page.nextCursor();
        } while (cursor != null);
        return all;
    }

    @Test
    void conditionsAndOrderAgreeWithAModelWithAndWithoutAnIndex() {
        Random random = new Random(1);
        Supplier<String> word = () -> random.ints(random.nextInt(3), 0, 3)
                .mapToObj(Character::toString)
                .collect(Collectors.joining());
        Map<String, String> model = new TreeMap<>();
        IntStream.range(0, 1_500)
                .forEach(i -> model.put((i % 2 == 0 ? "{big}" : "") + i + word.get(), word.get() + "," + word.get()));
        texts(node, "words").putAll(model);
        MapIndex.Extractor<String, List<String>> split = value -> List.of(value.split(",", -1));
        var indexes = new ArrayList<>(everywhere(one -> texts(one, "words").multiIndex("word", Codecs.utf8(), split)));
        indexes.add(texts(client, "words").multiIndex("scanned", Codecs.utf8(), split));
        splitAndMergeAt(texts(node, "words").storeKey("{big}"));
        for (int round = 0; round < 42; round++) {
            var all = indexes.get(round % 3);
            String a = word.get();
            String b = word.get();
            var query = List.of(
                            all,
                            all.equalTo(a),
                            all.in(List.of(a, b)),
                            all.from(a).before(b),
                            all.after(a).to(b),
                            all.startingWith(a),
                            all.from(a).in(List.of(a, b)))
                    .get(round % 7);
            Predicate<String> matches = List.<Predicate<String>>of(
                            t -> true,
                            a::equals,
                            List.of(a, b)::contains,
                            t -> t.compareTo(a) >= 0 && t.compareTo(b) < 0,
                            t -> t.compareTo(a) > 0 && t.compareTo(b) <= 0,
                            t -> t.startsWith(a),
                            t -> t.compareTo(a) >= 0 && List.of(a, b).contains(t))
                    .get(round % 7);
            Comparator<String> order = round % 2 == 0 ? Comparator.naturalOrder() : Comparator.reverseOrder();
            query = round % 2 == 0 ? query : query.reversed();
            Function<Map.Entry<String, String>, String> term = entry -> split.apply(entry.getValue()).stream()
                    .filter(matches)
                    .min(order)
                    .orElse(null);
            var expected = model.entrySet().stream()
                    .filter(entry -> term.apply(entry) != null)
                    .sorted(Comparator.comparing(term, order).thenComparing(Map.Entry::getKey, order))
                    .toList();
            assertThat(query.list(Integer.MAX_VALUE)).as("round " + round).isEqualTo(expected);
            assertThat(query.stream().toList()).isEqualTo(expected);
            assertThat(pages(query, 400)).isEqualTo(expected);
            assertThat(query.async().count().join()).isEqualTo(expected.size());
            assertThat(query.async().keys(7).join())
                    .isEqualTo(expected.stream().limit(7).map(Map.Entry::getKey).toList());
            assertThat(query.reversed().last()).isEqualTo(expected.stream().findFirst());
        }
    }

    @Test
    void aTermCanBeARecordOrAbsent() {
        texts(node, "places").putAll(Map.of("a", "Oslo 10", "b", "Oslo 9", "c", "Rome 1", "d", ""));
        var byPlace = texts(node, "places")
                .index(
                        "place",
                        OrderedCodecs.record(Place.class),
                        value -> value.isEmpty()
                                ? null
                                : new Place(value.substring(0, 4), Integer.parseInt(value.substring(5))));
        assertThat(byPlace.withComponents("Oslo").keys(9)).containsExactly("b", "a");
        assertThat(byPlace.equalTo(new Place("Rome", 1)).keys(9)).containsExactly("c");
        assertThat(byPlace.count()).isEqualTo(3);
    }

    @Test
    void theIndexFollowsEveryKindOfWrite(@TempDir Path directory) {
        var map = texts(node, "kinds");
        var indexes = everywhere(one -> byInitial(one, "kinds").equalTo("a"));
        Consumer<String> expect = keys -> indexes.forEach(query -> {
            assertThat(String.join("", query.keys(99))).isEqualTo(keys);
            assertThat(query.count()).isEqualTo(keys.length());
        });
        expect.accept("");
        node.store().put(map.storeKey("r"), b("a"));
        node.store().transact(tx -> {
            List.of("s", "t", "u").forEach(key -> tx.put(map, key, "a"));
            return true;
        });
        expect.accept("rstu");
        cluster.running()
                .forEach(one -> one.functions().registerTransaction("set", (tx, keys, value) -> {
                    tx.put(keys.get(0), value);
                    return value;
                }));
        node.functions().transact("set", List.of(map.storeKey("s")), b("b"));
        expect.accept("rtu");
        map.expire("t", Expiry.after(Duration.ofMillis(50)));
        await().until(() -> map.get("t").isEmpty());
        expect.accept("ru");
        node.store().clear();
        expect.accept("");
        map.putAll(Map.of("x", "a", "y", "a"));
        node.backups().exportTo(directory.resolve("backup"), PATIENCE);
        assertThat(indexes.get(1).delete()).isEqualTo(2);
        expect.accept("");
        node.backups().importFrom(directory.resolve("backup"), ImportMode.OVER_EXISTING, PATIENCE);
        expect.accept("xy");
        map.withMaxSize(1).put("z", "a");
        await().atMost(PATIENCE).until(() -> map.size() <= 1);
        assertThat(indexes.get(0).count()).isEqualTo(map.size());
    }

    @Test
    void largeValuesArriveInSeveralPages() {
        Map<String, String> model = new TreeMap<>();
        IntStream.range(0, 9).forEach(i -> model.put("k" + i, "a".repeat(i % 4 == 0 ? 1_100_000 : 300_000)));
        texts(node, "large").putAll(model);
        assertThat(pages(byInitial(client, "large"), 100).equals(List.copyOf(model.entrySet())))
                .isTrue();
        for (var query : everywhere(one -> byInitial(one, "large"))) {
            assertThat(query.page(null, 100).entries().size()).isLessThan(5);
            assertThat(pages(query, 100).equals(List.copyOf(model.entrySet()))).isTrue();
        }
        assertThat(byInitial(node, "large").async().delete().join()).isEqualTo(9);
    }

    @Test
    void aDeleteTestsEntriesAgainThatChangeMeanwhile() {
        var map = texts(node, "busy");
        map.putAll(Map.of("touched", "a1", "moved", "a1"));
        Thread caller = Thread.currentThread();
        AtomicBoolean changed = new AtomicBoolean();
        var index = map.index("initial", Codecs.utf8(), value -> {
            if (Thread.currentThread() == caller && !changed.getAndSet(true)) {
                map.putAll(Map.of("touched", "a2", "moved", "b2"));
            }
            return value.substring(0, 1);
        });
        assertThat(index.equalTo("a").delete()).isOne();
        assertThat(map.entries()).containsExactly(Map.entry("moved", "b2"));
    }

    @Test
    void aBadEntryFailsQueriesButNoWrite() {
        var map = numbers(node, "bad");
        for (var index : everywhere(one -> numbers(one, "bad").index("inverse", OrderedCodecs.int64(), n -> 60 / n))) {
            map.putAll(Map.of("good", 6L, "bad", 0L));
            assertThatThrownBy(index::count)
                    .isInstanceOf(CodecException.class)
                    .hasMessageContainingAll("index inverse of map bad", "'bad'", "ArithmeticException");
            node.store().put(map.storeKey("bad"), b("secret"));
            assertThatThrownBy(index.equalTo(10L)::first)
                    .hasMessageContainingAll("'bad'", "cannot be read")
                    .hasMessageNotContaining("secret");
            map.remove("bad");
            assertThat(index.equalTo(10L).keys(9)).containsExactly("good");
        }
    }

    @Test
    void aTermThatCannotBeEncodedMatchesNoQuery() {
        var map = texts(node, "odd");
        MapIndex.Extractor<String, List<Place>> places = value -> Stream.of(value.split(","))
                .map(city -> new Place(city.equals("null") ? null : city.equals("big") ? "x".repeat(1 << 20) : city, 1))
                .toList();
        var codec = OrderedCodecs.record(Place.class);
        var indexes = new ArrayList<>(everywhere(one -> texts(one, "odd").multiIndex("places", codec, places)));
        indexes.add(texts(client, "odd").multiIndex("scanned", codec, places));
        for (var index : indexes) {
            map.putAll(Map.of("a", "Oslo,Rome", "b", "null", "c", "big", "d", "null,Oslo"));
            assertThat(index.keys(9)).containsExactly("a", "d");
            assertThat(index.count()).isEqualTo(2);
            map.put("b", "Rome");
            assertThat(index.withComponents("Oslo").delete()).isEqualTo(2);
            assertThat(index.list(9)).containsExactly(Map.entry("b", "Rome"));
        }
    }

    @Test
    void aCallerWithAnotherSettingGetsItsOwnResults() {
        class Settings {
            boolean ignoresCase;

            MapIndex<String, String, String> declare(ElastickvNode through) {
                return texts(through, "settings")
                        .index("name", Codecs.utf8(), name -> ignoresCase ? name.toLowerCase(Locale.ROOT) : name);
            }
        }
        var map = texts(node, "settings");
        // This value is too large for the samples that nodes compare.
        map.put("k", "Ann" + "x".repeat(10_000));
        cluster.running().forEach(one -> new Settings().declare(one).count());
        Settings newer = new Settings();
        newer.ignoresCase = true;
        assertThat(newer.declare(client).startingWith("ann").count()).isOne();
        assertThat(newer.declare(client).startingWith("Ann").count()).isZero();
    }

    @Test
    void aCallerNoticesAnotherFunctionThatClaimsTheSameVersion() {
        texts(node, "versions").put("k", "Ann");
        cluster.running()
                .forEach(one -> texts(one, "versions")
                        .index("name", Codecs.utf8(), MapIndex.Extractor.versioned("1", name -> name))
                        .count());
        var newer = texts(client, "versions")
                .index("name", Codecs.utf8(), MapIndex.Extractor.versioned("1", name -> name.toLowerCase(Locale.ROOT)));
        assertThat(newer.equalTo("ann").count()).isOne();
        assertThat(newer.equalTo("Ann").count()).isZero();
    }

    @Test
    void badInputIsRefused() {
        var map = numbers(node, "refused");
        map.putAll(Map.of("a", 1L, "b", 2L));
        var index = map.index("decimal", Codecs.int64(), n -> n);
        String cursor = index.page(null, 1).nextCursor();
        List<Runnable> calls = List.of(
                () -> index.from(1L),
                () -> index.list(-1),
                () -> index.page(null, 0),
                () -> index.page("?", 1),
                () -> index.reversed().page(cursor, 1),
                () -> map.index("other", Codecs.int64(), n -> n).page(cursor, 1),
                () -> index.in(LongStream.range(0, 10_001).boxed().toList()),
                () -> map.index("", Codecs.int64(), n -> n));
        calls.forEach(call -> assertThatThrownBy(call::run).isInstanceOf(InvalidRequestException.class));
        assertThat(index.in(List.of()).count()).isZero();
    }
}
