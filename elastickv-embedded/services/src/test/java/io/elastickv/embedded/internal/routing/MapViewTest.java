package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.embedded.internal.map.MapFormat;
import io.elastickv.embedded.internal.map.MapServices;
import io.elastickv.embedded.internal.map.StoreMap;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

final class MapViewTest {
    private interface Removal extends BiFunction<Map<String, String>, Predicate<Object>, Boolean> {}

    private static final Map<String, Removal> REMOVALS = Map.of(
            "values.removeIf", (map, test) -> map.values().removeIf(test),
            "values.removeAll", (map, test) -> map.values().removeAll(matching(test)),
            "values.retainAll", (map, test) -> map.values().retainAll(matching(test.negate())),
            "entrySet.removeIf", (map, test) -> map.entrySet().removeIf(ofValue(test)),
            "entrySet.removeAll", (map, test) -> map.entrySet().removeAll(matching(ofValue(test))),
            "entrySet.retainAll",
                    (map, test) ->
                            map.entrySet().retainAll(matching(ofValue(test).negate())));

    private StoreFixture fixture;

    @BeforeEach
    void open(@TempDir Path directory) {
        fixture = new StoreFixture(directory).open();
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @TestFactory
    Stream<DynamicTest> bulkMethodsRemoveOnlyTheValuesThatTheyHaveTested() {
        return REMOVALS.entrySet().stream()
                .map(removal -> DynamicTest.dynamicTest(
                        removal.getKey(), () -> assertLikeJdk(removal.getValue(), REMOVALS.get("values.removeIf"))));
    }

    @Test
    void anIteratorRemovesAsManyChangedEntriesAsThatOfTheJdk() {
        Removal loop = (map, test) -> {
            for (Iterator<String> values = map.values().iterator(); values.hasNext(); ) {
                if (test.test(values.next())) {
                    values.remove();
                }
            }
            return true;
        };
        assertLikeJdk(loop, loop);
    }

    @Test
    void operationsOnKeysIgnoreUnreadableValues() {
        map(Codecs.utf8()).putAll(Map.of("a", "text", "b", "text", "c", "text", "d", "text", "e", "text"));
        Set<String> keys = map(Codecs.int64()).keySet();

        assertThat(keys.remove("a")).isTrue();
        assertThat(keys.removeIf("b"::equals)).isTrue();
        assertThat(keys.removeAll(List.of("c"))).isTrue();
        assertThat(keys.retainAll(List.of("e"))).isTrue();
        assertThat(keys).containsExactly("e").isEqualTo(Set.of("e")).hasSameHashCodeAs(Set.of("e"));
        keys.clear();
        assertThat(keys).isEmpty();
    }

    private void assertLikeJdk(Removal removal, Removal ofJdk) {
        for (String written : List.of("new", "old", "older")) {
            assertThat(outcome(map(Codecs.utf8()), removal, written))
                    .as(written)
                    .isEqualTo(outcome(new ConcurrentHashMap<>(), ofJdk, written));
        }
    }

    /** Removes the old values, and rewrites all entries while the first one is being tested. */
    private static List<Object> outcome(Map<String, String> map, Removal removal, String written) {
        List<String> keys = List.of("a", "b", "c", "d", "e", "f", "g", "h");
        keys.forEach(key -> map.put(key, "old"));
        AtomicBoolean first = new AtomicBoolean(true);
        boolean changed = removal.apply(map, value -> {
            if (first.getAndSet(false)) {
                keys.forEach(key -> map.put(key, written));
            }
            return value.toString().startsWith("old");
        });
        return List.of(changed, List.copyOf(map.values()));
    }

    private static Predicate<Object> ofValue(Predicate<Object> test) {
        return entry -> test.test(((Map.Entry<?, ?>) entry).getValue());
    }

    private static Collection<Object> matching(Predicate<Object> test) {
        return new HashSet<>() {
            @Override
            public boolean contains(Object element) {
                return test.test(element);
            }
        };
    }

    private <V> ConcurrentMap<String, V> map(Codec<V> values) {
        var services = new MapServices(
                null,
                null,
                null,
                null,
                null,
                fixture.policies(null, Map.of()),
                null,
                Runnable::run,
                Runnable::run,
                null);
        return new StoreMap<>(fixture.store, services, new MapFormat<>("m", Codecs.utf8(), values)).asMap();
    }
}
