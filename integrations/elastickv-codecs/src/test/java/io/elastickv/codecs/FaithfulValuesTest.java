package io.elastickv.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.ListValue;
import com.google.protobuf.Value;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collections;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that a codec either stores a value without losing data or rejects the value and states the reason. */
class FaithfulValuesTest {
    public static class Account {
        public String name = "ann";
    }

    public static class Premium extends Account {
        public long credit = 500;
    }

    public static class Hidden {
        public String name = "ann";
        int balance;

        Hidden deposit(int amount) {
            balance += amount;
            return this;
        }
    }

    /** Has getters that replace null with a default and that sort a list. */
    public static class Tidy {
        private String name;
        private List<String> notes;
        private List<String> tags = List.of("b", "a");
        public AtomicReference<String> reference;

        public String getName() {
            return name == null ? "" : name;
        }

        public List<String> getNotes() {
            return notes == null ? List.of() : notes;
        }

        public void setNotes(List<String> notes) {
            this.notes = notes;
        }

        public List<String> getTags() {
            return tags.stream().sorted().toList();
        }

        public void setTags(List<String> tags) {
            this.tags = tags;
        }
    }

    /** Has a getter that hides the contents of a list. */
    public static class Masking {
        private List<String> cards = List.of("secret");

        public List<String> getCards() {
            return cards.stream().map(card -> "****").toList();
        }

        public void setCards(List<String> cards) {
            this.cards = cards;
        }
    }

    public static class Page extends ArrayList<String> {
        public int total;
    }

    @JsonIgnoreProperties("note")
    public static class Excluding {
        public String name = "ann";
        public UUID note = UUID.randomUUID();

        @JsonIgnore
        public UUID secret = UUID.randomUUID();

        transient UUID scratch = UUID.randomUUID();
        final ReentrantLock lock = new ReentrantLock();

        @JsonFormat(pattern = "yyyy-MM-dd HH:mm")
        public LocalDateTime minute = LocalDateTime.of(2026, 1, 2, 3, 4, 5);

        private String cache;

        public String getGreeting() {
            if (cache == null) {
                cache = "hello " + name;
            }
            return cache;
        }
    }

    @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
    public static class Ring {
        public Ring next = this;

        @Override
        public boolean equals(Object other) {
            return this == other || (other instanceof Ring ring && next.equals(ring.next));
        }

        @Override
        public int hashCode() {
            return 1;
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Dot.class))
    interface Shape {}

    interface Pet {}

    record Dot(int x) implements Shape, Pet {}

    record Pets(List<Pet> pets) {}

    record Accounts(List<Account> list, Set<Account> set, Map<String, Optional<Account>> map) {}

    record Untyped(Map<String, Object> values) {}

    record ByDot(Map<Dot, String> names) {}

    record Big(BigInteger number) {}

    record Localized(Map<Locale, String> names, Map<Currency, Shape> shapes) {}

    record Numbers(int[] ints, String[][] texts, BigDecimal price, double nan, float small, AtomicInteger counter) {}

    record Times(
            Instant instant, OffsetDateTime offset, Duration duration, ZoneId zone, Date date, Calendar calendar) {}

    record Others(
            URI uri,
            Path path,
            Optional<String> none,
            JsonNode tree,
            Set<TimeUnit> units,
            Map<TimeUnit, Long> byUnit) {}

    /** Counts the calls of its getter, and returns a new view of the set each time. */
    public static class Comment {
        static int reads;

        public int id;
        private Set<Comment> replies = Set.of();

        public Set<Comment> getReplies() {
            reads++;
            return Collections.unmodifiableSet(replies);
        }

        public void setReplies(Set<Comment> replies) {
            this.replies = replies;
        }
    }

    @SuppressWarnings("NullOptional") // Applications leave optional fields null.
    static Stream<Object> faithful() {
        Account other = new Account();
        other.name = "bob";
        return Stream.of(
                new Accounts(List.of(new Account() {}), Set.of(new Account(), other), Map.of("a", Optional.of(other))),
                new Excluding(),
                new Hidden(),
                new Ring(),
                new Tidy(),
                new Untyped(Map.of("a", 1, "b", List.of("x", 1.5, true), "c", Map.of("d", 1L << 40))),
                new Numbers(
                        new int[] {1},
                        new String[][] {{"a", null}},
                        new BigDecimal("1.50"),
                        Double.NaN,
                        0.1f,
                        new AtomicInteger(3)),
                new Times(
                        Instant.ofEpochSecond(1, 2),
                        OffsetDateTime.parse("2026-01-02T03:04+05:30"),
                        Duration.ofNanos(7),
                        ZoneId.of("Europe/Paris"),
                        Date.from(Instant.ofEpochMilli(5)),
                        Calendar.getInstance()),
                new Others(
                        URI.create("a:b"),
                        Path.of("/a"),
                        null,
                        JsonNodeFactory.instance.objectNode().put("a", 1L),
                        EnumSet.of(TimeUnit.DAYS, TimeUnit.HOURS),
                        new EnumMap<>(Map.of(TimeUnit.DAYS, 1L))));
    }

    @ParameterizedTest
    @MethodSource("faithful")
    void jsonAcceptsAValueThatIsReadBackFaithfully(Object value) {
        assertThatCode(() -> codecOf(value).encode(value)).doesNotThrowAnyException();
    }

    static Stream<Arguments> unfaithful() {
        Page page = new Page();
        page.total = 7;
        return Stream.of(
                arguments(new Accounts(List.of(new Premium()), Set.of(), Map.of()), "value.list[] is a"),
                arguments(new Accounts(List.of(), Set.of(new Account(), new Premium()), Map.of()), "Premium"),
                arguments(new Accounts(List.of(), Set.of(), Map.of("secret", Optional.of(new Premium()))), "Premium"),
                arguments(new Hidden().deposit(5), "value.balance would not be read back"),
                arguments(new Masking(), "value.cards[] would not be read back"),
                arguments(page, "value.total"),
                arguments(new Untyped(Map.of("secret", new Account())), "read back as a java.util.LinkedHashMap"),
                arguments(new Untyped(Map.of("secret", 1L)), "read back as a java.lang.Integer"),
                arguments(new ByDot(Map.of(new Dot(1), "secret")), "Key deserializer"),
                arguments(new Big(BigInteger.TEN.pow(2_000)), "exceeds the maximum"));
    }

    @ParameterizedTest
    @MethodSource("unfaithful")
    void jsonRejectsAValueThatWouldChangeAndGivesTheReason(Object value, String reason) {
        assertThatThrownBy(() -> codecOf(value).encode(value))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason)
                .hasMessageNotContaining("secret");
    }

    @Test
    void jsonRejectsASubclassWithAnyMapper() {
        var custom = JsonCodecs.of(JsonCodecs.mapperBuilder().build(), Account.class);
        for (Codec<Account> codec : List.of(Codecs.json(Account.class), custom)) {
            assertThatThrownBy(() -> codec.encode(new Premium())).hasMessageContainingAll("Premium", "@JsonTypeInfo");
        }
    }

    @Test
    void aCustomMapperMayChangeNumbers() {
        var codec = JsonCodecs.of(JsonCodecs.mapperBuilder().build(), Untyped.class);
        assertThat(codec.decode(codec.encode(new Untyped(Map.of("a", 1L)))).values())
                .containsEntry("a", 1);
    }

    @Test
    void jsonChecksEveryValueAndNotOnlyTheFirst() {
        var codec = Codecs.json(Pets.class);
        codec.encode(new Pets(List.of()));
        assertThatThrownBy(() -> codec.encode(new Pets(List.of(new Dot(1)))))
                .hasMessageContainingAll("Pet", "abstract");
    }

    @Test
    void jsonSortsMapKeysThatAreNotComparable() {
        Map<Locale, String> names = new LinkedHashMap<>();
        names.put(Locale.FRENCH, "b");
        names.put(Locale.GERMAN, "a");
        var value = new Localized(names, Map.of(Currency.getInstance("EUR"), new Dot(1)));
        var codec = Codecs.json(Localized.class);
        assertThat(codec.encode(value).toUtf8()).startsWith("{\"names\":{\"de\":\"a\",\"fr\":\"b\"}");
        assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
    }

    @Test
    void nestedSetsDoNotTakeExponentialTime() {
        int depth = 16;
        Comment thread = new Comment();
        for (int i = 1; i <= depth; i++) {
            Comment parent = new Comment();
            parent.id = i;
            parent.setReplies(Set.of(thread, new Comment()));
            thread = parent;
        }
        Comment.reads = 0;
        Codecs.json(Comment.class).encode(thread);
        assertThat(Comment.reads).isLessThan(depth * depth * depth * 2);
    }

    static final class WithoutDefaultConstructor {
        final int id;

        WithoutDefaultConstructor(int id) {
            this.id = id;
        }
    }

    @Test
    void kryoRejectsAValueThatItCannotRead() {
        var codec = KryoCodecs.of(WithoutDefaultConstructor.class);
        assertThatThrownBy(() -> codec.encode(new WithoutDefaultConstructor(1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasStackTraceContaining("no-arg constructor");
    }

    @Test
    void protobufRejectsAMessageThatIsNestedTooDeeplyToParse() {
        Value deep = Stream.iterate(
                        Value.getDefaultInstance(),
                        inner -> Value.newBuilder()
                                .setListValue(ListValue.newBuilder().addValues(inner))
                                .build())
                .skip(60)
                .findFirst()
                .orElseThrow();
        assertThatThrownBy(() -> ProtobufCodecs.of(Value.getDefaultInstance()).encode(deep))
                .isInstanceOf(IllegalArgumentException.class)
                .hasStackTraceContaining("nesting");
    }

    @SuppressWarnings("unchecked")
    private static Codec<Object> codecOf(Object value) {
        return (Codec<Object>) Codecs.json(value.getClass());
    }
}
