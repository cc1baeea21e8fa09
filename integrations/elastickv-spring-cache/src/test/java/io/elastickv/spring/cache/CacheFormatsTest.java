package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.data.domain.Limit;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Sort;

/** The stored forms of keys and values. */
@SuppressWarnings("JavaUtilDate")
class CacheFormatsTest {
    private static final Codec<Optional<Object>> VALUES =
            CacheSettings.defaults().valueCodec();

    private record Item(String name, int count) {}

    private record Order(List<Item> items, @Nullable Item gift) {}

    @Test
    void keysKeepTheirText() {
        assertThat(CacheKeys.text(new SimpleKey("a", List.of(1), null)))
                .isEqualTo("arguments:array(1:a,list(java.lang.Integer(1:1)),null)");
        assertThat(CacheKeys.text(Set.of("b", "a"))).isEqualTo("set(3:1:a,3:1:b)");
        assertThat(CacheKeys.text(Map.of("a", "b"))).isEqualTo("map(14:entry(1:a,1:b))");
        assertThat(CacheKeys.text(new Date(7))).isEqualTo("date(java.lang.Long(1:7))");
        assertThat(CacheKeys.text(PageRequest.of(1, 5)))
                .isEqualTo("Pageable(java.lang.Long(1:5),java.lang.Integer(1:5),Sort())");
    }

    @Test
    void differentKeysHaveDifferentTexts() {
        Sort name = Sort.by("name");
        assertThat(Stream.of(
                                PageRequest.of(0, 20),
                                PageRequest.of(1, 20),
                                PageRequest.of(0, 10),
                                PageRequest.of(0, 20, name),
                                Pageable.unpaged(),
                                Pageable.unpaged(name),
                                Sort.unsorted(),
                                name,
                                name.descending(),
                                Sort.by("name", "age"),
                                Sort.by("age", "name"),
                                Sort.by(Sort.Order.by("name").ignoreCase()),
                                Sort.by(Sort.Order.by("name").nullsLast()),
                                Limit.of(1),
                                Limit.of(2),
                                Limit.unlimited(),
                                new Date(0),
                                new Date(1),
                                Timestamp.from(Instant.ofEpochSecond(0, 1)),
                                Timestamp.from(Instant.ofEpochSecond(0, 2)),
                                Map.of(),
                                Map.of("a", "b"),
                                Map.of("b", "a"),
                                Optional.empty(),
                                Optional.of(1),
                                OptionalInt.of(1),
                                1,
                                URI.create("urn:a"),
                                URI.create("urn:A"),
                                URI.create("file:/a"),
                                URI.create("file:/a?"),
                                URI.create("file:/a#b"),
                                Path.of("a"),
                                String.class,
                                "java.lang.String")
                        .map(CacheKeys::text))
                .doesNotHaveDuplicates();
    }

    @Test
    void equalKeysHaveTheSameText() {
        var descending = new TreeMap<>(Map.of("a", 1, "b", 2)).descendingMap();
        Map.of(
                        new TreeMap<>(Map.of("a", 1, "b", 2)),
                        descending,
                        new Date(5),
                        new java.sql.Date(5),
                        URI.create("APP://Name/%c3%a4"),
                        URI.create("app://name/%C3%A4"),
                        PageRequest.of(1, 5, Sort.by("a")),
                        PageRequest.of(0, 5).withSort(Sort.Direction.ASC, "a").next())
                .forEach((one, other) -> {
                    assertThat(one).isEqualTo(other);
                    assertThat(CacheKeys.text(one)).isEqualTo(CacheKeys.text(other));
                });
    }

    @Test
    void serializableValuesKeepTheirBytes() {
        assertThat(HexFormat.of().formatHex(VALUES.encode(Optional.of("v")).toByteArray()))
                .isEqualTo("01aced000574000176");
    }

    @Test
    void aDeadlinePrecedesTheEntry() {
        Bytes entry = NullableCodec.withDeadline(VALUES.encode(Optional.of("v")), 258);
        assertThat(HexFormat.of().formatHex(entry.toByteArray())).isEqualTo("02000000000000010201aced000574000176");
        assertThat(NullableCodec.deadlineOf(entry)).hasValue(258);
        assertThat(VALUES.decode(entry)).contains("v");
    }

    @Test
    void recordsNeedNotBeSerializable() {
        var tea = new Item("tea", 2);
        var orders = List.of(new Order(List.of(tea, tea), null), new Order(new ArrayList<>(List.of(tea)), tea));
        assertThat(VALUES.decode(VALUES.encode(Optional.of(orders)))).contains(orders);
    }

    @Test
    void aRecordWhoseComponentsHaveChangedIsUnreadable() {
        byte[] stored = VALUES.encode(Optional.of(new Item("tea", 2))).toByteArray();
        var latin = Charset.forName("ISO-8859-1");
        byte[] older =
                new String(stored, latin).replace("name,count", "name,price").getBytes(latin);
        assertThatThrownBy(() -> VALUES.decode(Bytes.copyOf(older))).hasStackTraceContaining("have changed");
    }

    @Test
    void anUnsupportedValueIsRejectedWithAdvice() {
        assertThatThrownBy(() -> VALUES.encode(Optional.of(new Object()))).hasMessageContaining("withValues");
    }
}
